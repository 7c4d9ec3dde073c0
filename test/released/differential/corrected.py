"""The differences from a release that are no break, each with its reason. Any other difference fails.

Programs of two releases can make the same calls and expect opposite results. An agent directory that a release has served must
keep that release's results, so such an entry applies only to a new directory. It also names the `compatibility` of the mandate that
brings the old result back. The sequence is then played again with that setting, and must not differ.

test_changelog.py checks that CHANGELOG.md lists each entry.
"""
import itertools
import re
from collections.abc import Callable
from typing import NamedTuple

from .clients import PROGRAM
from .compare import ABSENT
from .operators import FILE, HOSTS
from .steps import OUTSIDE, WORKTREES
from .worlds import Board

HOLD_SECONDS = 10  # for which a Python program's copies stand still
TASK_ACTIONS = 'post_task', 'update_task', 'finish_task', 'review_task'  # these are news to other workers


class Correction(NamedTuple):
    name: str
    releases: tuple  # the versions whose result differs
    applies: Callable  # to a History and a Difference
    reason: str
    changelog: str  # words by which CHANGELOG.md lists it, under the release after the last of `releases`
    setting: str | None = None
    changes_state: bool = True  # the programs now hold different things, so the sequence ends


def error_of(result):
    answer = result.get('answer')
    return answer.get('error', {}).get('code') if isinstance(answer, dict) else None


def checkout(caller):
    return caller.place.split('/')[0]


class History:
    """The turns of a sequence, of which the last one differs."""

    def __init__(self, sequence):
        *self.earlier, last = sequence.turns
        self.world, self.step, self.old, self.new = sequence.world, last.step, last.old, last.new
        self.caller, self.seconds = last.step.caller, last.seconds
        self.before = self.earlier[-1].old['effects'] if self.earlier else {}

    def calls(self, agent, *tools, or_failed=False):
        """The agent's earlier calls that succeeded and named no worker."""
        return [turn for turn in self.earlier if turn.step.kind == 'tool' and turn.step.name in (tools or [turn.step.name]) and
                turn.step.caller.agent == agent and turn.step.caller.worker is None and (or_failed or not error_of(turn.old))]

    def is_unnamed_call(self, *tools):
        return self.step.kind == 'tool' and self.step.name in (tools or [self.step.name]) and self.caller.worker is None

    def elsewhere(self, *tools, or_failed=False):
        """Such calls of the present agent from another checkout."""
        return [turn for turn in self.calls(self.caller.agent, *tools, or_failed=or_failed)
                if checkout(turn.step.caller) != checkout(self.caller)]

    def has_attached(self, artifact, home):
        """Whether the agent with that directory has a copy of the file."""
        if 'copies' in self.old['effects']:
            return f'{artifact} of <{home.removeprefix("<home of ")}' in self.before.get('copies', {})
        has = False
        for turn in self.earlier:
            step = turn.step
            if step.name == 'artifact rm' and step.words[:3] == (artifact, '--home', home):
                has = False
            elif step.name == 'attach' and home == f'<home of {step.caller.agent}>' and not turn.old['answer'].get('repeated'):
                has |= turn.old['answer'].get('artifact') == artifact
        return has

    def since_last(self, is_wanted):
        """The earlier turns after the last wanted one, newest first."""
        return list(itertools.takewhile(lambda turn: not is_wanted(turn.step), reversed(self.earlier)))

    def rotations(self):
        """The words of those that were completed."""
        return [turn.step.words for turn in self.earlier if turn.step.name.startswith('change') and turn.step.words[0] == 'rotate' and
                turn.old['answer']['owners'] and turn.old['answer']['status'] == 0]

    def task_ended(self, agent):
        """Whether the agent has just lost a task that it held, in any way."""
        return any(row['state'] == 'held' and row['worker'] == agent and self.old['effects']['tasks'][task] != row
                   for task, row in self.before.get('tasks', {}).items())

    def default_claim(self, task, held_in, ready_in):
        """Who took this task for 10 minutes, if these have passed and the claim has run out in only one of the two results."""
        held, ready = (result['effects'].get('tasks', {}).get(task, {}) for result in (held_in, ready_in))
        taken = [turn.step for turn in self.calls(held.get('worker'), 'take_task') if turn.old['answer'].get('task') == task]
        has_passed = any(step.name == 'work' for step in (self.step, *(turn.step for turn in self.earlier)))
        if has_passed and (held.get('state'), ready.get('state')) == ('held', 'ready') and taken and taken[-1].arguments.get('minutes', 10) == 10:
            return taken[-1].caller
        return None


def subject(difference, kind):
    """The name of the task or reservation, if the difference is in its effects."""
    prefix = f'effects.{kind}.'
    return difference.path.startswith(prefix) and difference.path.removeprefix(prefix)


def task_of(difference):
    return (subject(difference, 'tasks') or '').split('.')[0]


# --- 0.4.0 applied its rules for workers to programs that had asked for none

def reservation_outlasts_task(h, d):
    name = subject(d, 'holds')
    if not name or d.old != ABSENT:
        return False
    asked = [turn.step.arguments for turn in h.calls(d.new, 'hold') if name in turn.step.arguments['names']]
    return h.task_ended(d.new) and bool(asked) and asked[-1].get('minutes', 0) > 0


def retry_is_repeat(h, d):
    if not h.is_unnamed_call() or 'once' not in h.step.arguments or h.old['answer'].get('repeated'):
        return False
    tries = h.elsewhere(h.step.name, or_failed=True)  # a refusal is repeated too
    return h.new['answer'].get('repeated') and any(turn.step.arguments == h.step.arguments for turn in tries)


def news_is_not_repeated(h, d):
    def news(result):
        return [(row['news'], row.get('task') or row.get('name') or row['untrusted']) for row in result['answer']['items']]

    if not h.is_unnamed_call('wait') or d.path != 'answer.items' or h.caller.place in (OUTSIDE, *WORKTREES):
        return False
    read = [item for turn in h.elsewhere('wait') for item in news(turn.old)]
    skipped_mail = [item for item in news(h.old) if item[0] == 'mail' and item not in news(h.new)]
    return bool(h.elsewhere('wait')) and all(item in news(h.old) for item in news(h.new)) and all(item in read for item in skipped_mail)


def own_action_is_no_news(h, d):
    if not h.is_unnamed_call('wait') or d.path != 'answer.items' or h.caller.via != 'do' or h.caller.place in WORKTREES:
        return False
    tasks = {turn.old['answer'].get('task') for turn in h.elsewhere(*TASK_ACTIONS)} - {None}
    old, new = ([(row['news'], row.get('task')) for row in rows if row.get('task') not in tasks] for rows in (d.old, d.new))
    return len(d.new) < len(d.old) and old == new


def hung_claim_ends(h, d):
    claim = h.default_claim(task_of(d), h.old, h.new)
    return claim is not None and claim.place == OUTSIDE


def work_continues_elsewhere(h, d):
    return (h.is_unnamed_call('finish_task', 'update_task') and error_of(h.old) == 'stale' and
            error_of(h.new) != 'stale' and bool(h.elsewhere('take_task')))


def own_work_is_listed(h, d):
    lists = {'hold': 'answer.holds', 'overview': 'answer.you.', 'tasks': 'answer.'}
    return (h.is_unnamed_call(*lists) and d.path.startswith(lists[h.step.name]) and h.step.arguments.get('state', 'mine') == 'mine' and
            h.caller.via == 'do' and bool(h.elsewhere('take_task', 'hold')))


def own_reservation_is_released(h, d):
    return (h.is_unnamed_call('hold') and h.step.arguments.get('minutes') == 0 and d.new == ABSENT and
            subject(d, 'holds') in h.step.arguments['names'] and h.step.arguments['names'] != ['**'] and
            any(subject(d, 'holds') in turn.step.arguments['names'] for turn in h.elsewhere('hold')))


# --- what 0.4.0 changed on purpose, and its own programs rely on

def is_worker(caller):
    """Not a script: a worktree, or an MCP client in a checkout."""
    return caller.place in WORKTREES or caller.via == 'mcp' and caller.place != OUTSIDE


def workers_are_separate(h, d):
    if not h.is_unnamed_call('take_task', 'finish_task', 'hold', 'wait', 'overview', 'tasks'):
        return False
    others = h.elsewhere('wait', *TASK_ACTIONS) if h.step.name == 'wait' else h.elsewhere('take_task', 'hold')
    return any(is_worker(h.caller) or is_worker(turn.step.caller) for turn in others)


def key_is_separate(h, d):
    """Another checkout has used the key for other arguments, or is a worktree whose MCP client chooses its own keys."""
    if not h.is_unnamed_call() or 'once' not in h.step.arguments:
        return False
    first = next((turn.step for turn in h.earlier if turn.step.kind == 'tool' and turn.step.name == h.step.name and
                  turn.step.caller.agent == h.caller.agent and turn.step.arguments.get('once') == h.step.arguments['once']), None)
    return first is not None and checkout(first.caller) != checkout(h.caller) and (
        first.arguments != h.step.arguments or first.caller.via == 'mcp' and first.caller.place in WORKTREES)


def checkout_has_own_news(h, d):
    """Only a clone's first look skips what the others have read."""
    if not h.is_unnamed_call('wait') or d.path != 'answer.items' or not h.elsewhere('wait'):
        return False
    return OUTSIDE in (h.caller.place, *(turn.step.caller.place for turn in h.elsewhere('wait'))) or any(
        checkout(turn.step.caller) == checkout(h.caller) for turn in h.calls(h.caller.agent))


def untimed_reservation_ends(h, d):
    asked = [turn.step.arguments for turn in h.calls(d.old, 'hold') if subject(d, 'holds') in turn.step.arguments['names']]
    return d.new == ABSENT and bool(asked) and 'minutes' not in asked[-1] and h.task_ended(d.old)


def claim_in_git_is_extended(h, d):
    claim = h.default_claim(task_of(d), h.new, h.old)
    return claim is not None and claim.place != OUTSIDE


def time_limit_is_lifted(h, d):
    return d.path.endswith(('.hours_left', '.minutes_left')) and isinstance(d.new, int) and d.new > 99 * 365 * 24


def board_follows_0_2(h, d):
    return h.world is Board and any(step.caller and step.caller.via == 'mcp' for step in (h.step, *(turn.step for turn in h.earlier)))


# --- 0.4.0 handed out the subtasks of blocked and cancelled epics

def subtask_is_withheld(h, _):
    old, new = (result['effects'].get('tasks', {}) for result in (h.old, h.new))
    offered = [task for task, row in old.items() if row['state'] == 'ready']
    if h.step.name == 'take_task' and 'task' not in h.step.arguments:
        offered.append(h.old['answer'].get('task'))  # it was ready until this step
    return any(new.get(task, {}).get('withheld', '').startswith('epic ') for task in offered)


def subtask_is_resumed(h, d):
    if h.step.name != 'wait' or d.path != 'answer.items':
        return False
    others = [row for row in d.new if not ('parent' in row and row['news'] in ('ready', 'assigned'))]
    return len(d.new) > len(d.old) and len(others) <= len(d.old)


# --- 0.3.0 and 0.5.0 took all scripts for one holder, and 0.5.0 said that files were gone when they were not

def only_one_job_acquires(h, _):
    """Another script has it, so this one is refused, or its release of `**` leaves that."""
    if not h.is_unnamed_call('take_task', 'hold') or is_worker(h.caller) or h.caller.via != 'do' or error_of(h.old):
        return False
    others = [turn for turn in h.elsewhere(h.step.name) if not is_worker(turn.step.caller)]
    if h.step.name == 'take_task':
        return error_of(h.new) == 'stale' and 'task' in h.step.arguments and any(  # as an id or as a reference
            turn.old['answer'].get('task') == h.old['answer'].get('task') for turn in others)
    theirs = {name for turn in others for name in turn.step.arguments['names']} & h.before.get('holds', {}).keys()
    if h.step.arguments.get('minutes') == 0:
        left = h.new['effects']['holds'].keys() - h.old['effects']['holds'].keys()
        return h.step.arguments['names'] == ['**'] and bool(left) and left <= theirs
    return bool(theirs) and error_of(h.new) == 'stale' and h.new['answer']['error'].get('held_by') == h.caller.agent


def empty_removal_fails(h, _):
    return (h.step.name == 'artifact rm' and (h.old['status'], h.new['status']) == (0, 1) and
            h.old['effects'] == h.new['effects'] and not h.has_attached(h.step.words[0], h.step.words[2]))


def holder_asks(h, _):
    return (h.step.name == 'update_task' and h.step.arguments.get('postpone') == 'yes' and bool(h.step.arguments.get('note')) and
            error_of(h.old) == 'refused' and 'question' in h.new['answer'].get('withheld', ''))


def attachments_are_erased(h, _):
    return h.step.name == 'agent erase' and '--all' in h.step.words and any(
        turn.step.arguments.get('attachments') and not error_of(turn.old) and
        h.step.words[1] in (turn.step.arguments.get('task'), turn.old['answer'].get('task')) for turn in h.earlier)


# --- 0.6.0 changed what 0.5.0 had done right, and 0.7.0 takes back the part that lost data

def others_keep_their_copies(h, _):
    kept = h.new['effects'].get('copies', {}).keys() - h.old['effects'].get('copies', {}).keys()
    return h.step.name == 'artifact rm' and bool(kept) and not any(name.endswith(f' of <{h.caller.agent}>') for name in kept)


def is_blocking(step):
    return step.kind == 'event' or step.caller.agent == PROGRAM and step.name != 'read'


def may_read_new_write(h):
    """The other program has written since this one last waited."""
    return h.step.kind == 'python' and h.step.name == 'read' and any(turn.step.name == 'write meanwhile' for turn in h.since_last(is_blocking))


def has_called(h, *functions):
    return any(turn.step.name in functions for turn in h.since_last(lambda step: step.kind == 'event'))


def hold_may_have_ended(h):
    since = h.earlier[-len(h.since_last(is_blocking)) - 1:]
    return h.seconds + sum(turn.seconds for turn in since) >= HOLD_SECONDS


def copy_follows(h, _):
    return may_read_new_write(h) and (not has_called(h, 'run', 'poll') or hold_may_have_ended(h))


def copy_stands_still(h, _):
    return may_read_new_write(h) and has_called(h, 'run') and (not has_called(h, 'poll') or hold_may_have_ended(h))


def logs_in(h, result):
    """How many of a host's logs the step has reached."""
    answer = result.get('answer')
    if h.step.name == 'fork' and '--retired' in h.step.words and h.step.words[0] in HOSTS:
        return 2 if answer['status'] == 0 else 1
    if h.step.name in ('replay', 'backup') and answer:
        return len(answer[0]['replays' if h.step.name == 'replay' else 'logs'])
    return None


def last_log_is_missing(h, result, other):
    """Only the other program still has the log from before the last rotation, for which the operator gave no --grace."""
    return bool(h.rotations()) and '--grace' not in h.rotations()[-1] and logs_in(h, result) == 1 < (logs_in(h, other) or 0)


def concerns_retired_log(h, d):
    answer = d.path.removeprefix('answer.').removeprefix('answer.').removeprefix('0.')
    if h.step.name == 'fork':
        return answer == 'left_out' or '--retired' in h.step.words and h.old['answer']['status'] != h.new['answer']['status']
    return h.step.name in ('replay', 'backup', 'restore', 'lose disk') and bool(re.fullmatch(r'replays|chain|logs\.\w+', answer))


def retired_log_is_kept(h, d):
    return any('--grace' not in words for words in h.rotations()) and concerns_retired_log(h, d) and not last_log_is_missing(h, h.new, h.old)


def retired_copy_is_freed(h, d):
    is_unlisted = h.step.name == 'status' and d.new == ABSENT and bool(re.search(r'\.components\.\w+$', d.path) and d.old['retired'])
    return bool(h.rotations()) and (is_unlisted or concerns_retired_log(h, d) and not last_log_is_missing(h, h.new, h.old))


def first_file_follows(h, _):
    """The old committee is gone, so the command examines its successor."""
    return bool(h.rotations()) and h.step.name in ('status', 'committee', 'doctor') and h.step.words[0] == FILE and h.new['status'] == 0


def old_backup_is_forked(h, d):
    if h.step.name != 'fork' or len(h.step.words) > 1 or d != ('answer.status', 1, 0):
        return False
    since = h.since_last(lambda step: step.name == 'backup' and h.step.words[0] in step.words)
    return h.step.words[0] not in HOSTS and any(turn.step.words in h.rotations() for turn in since)


def proof_crosses_rotation(h, _):
    return h.step.name == 'check proof' and bool(h.rotations()) and (h.old['status'], h.new['status']) == (1, 0)


# --- results of 0.1.0 and 0.2.0

def usage_is_checked_first(h, d):
    return h.step.name == 'atlas publish' and 'Lost' in h.step.words and d == ('status', 1, 2)


def advice_is_reworded(h, d):
    return h.step.name == 'diff' and bool(re.fullmatch(r'answer\.0\.(advise|steps)(\.\d+)?', d.path)) and d.new != ABSENT


def claim_repeats_text(h, d):
    found = re.fullmatch(r'answer\.items\.(\d+)\.untrusted\.body', d.path)
    return bool(found) and d.old == '' and h.old['answer']['items'][int(found[1])]['untrusted'].get('event') == 'Claimed'


def refused_claim_is_tried_again(h, d):
    """0.2.0 stored the refusal under the key. It repeated that, or refused the key for other arguments."""
    if not h.is_unnamed_call('take_task') or 'once' not in h.step.arguments:
        return False
    first = next((turn for turn in h.calls(h.caller.agent, 'take_task', or_failed=True)
                  if turn.step.arguments.get('once') == h.step.arguments['once']), None)
    if first is None or error_of(first.old) != 'stale':
        return False
    is_taken = error_of(h.new) is None and bool(re.match(r'status|answer|effects\.rows\.\d+\.state', d.path))
    if {'minutes': 10, **first.step.arguments} != {'minutes': 10, **h.step.arguments}:
        return error_of(h.old) == 'argument' and (is_taken or error_of(h.new) == 'stale' and d.path.startswith('answer.error'))
    since = [turn.step for turn in h.earlier[h.earlier.index(first):]]
    may_be_free = any(step.kind == 'event' or step.name == 'finish_task' for step in since)
    return may_be_free and error_of(h.old) == 'stale' and (is_taken or (d.path, d.old) == ('answer.error.untrusted', 'held'))


CORRECTIONS = [
    Correction('usage', ((0, 1),), usage_is_checked_first,
               'With an invalid --status and a second mistake it exited with 1, although wrong usage is 2.',
               '`atlas publish` with an invalid `--status`', changes_state=False),
    Correction('advice', ((0, 1),), advice_is_reworded,
               'These are sentences for people. Since 0.2.0 they also say to announce a retirement.',
               'to announce a retirement', changes_state=False),
    Correction('repeated text', ((0, 2),), claim_repeats_text,
               "An addition: a claim's trace had no body, and now repeats the text of a task that was posted long before.",
               "A claim's trace repeats the text", changes_state=False),
    Correction('refused claim', ((0, 2),), refused_claim_is_tried_again,
               'A retry said that a task was held when it no longer was.', 'finds the task held does not use up its `once`'),
    Correction('time limit', ((0, 3),), time_limit_is_lifted,
               'A society deleted attachments after a week, and accepted a result that nobody had reviewed after a day.',
               'Attachments and results that await a review no longer expire', changes_state=False),
    Correction('workers', ((0, 3),), workers_are_separate, "Agents in several checkouts took over each other's tasks, files and news.",
               'Each git checkout is a worker', '0.3'),
    Correction('own keys', ((0, 3),), key_is_separate, 'Agents in several checkouts could not use the same idempotency key.',
               'has its own idempotency keys', '0.3'),
    Correction('own news', ((0, 3),), checkout_has_own_news, 'A checkout missed the news that another one had read.',
               'gets all news, even if another has read it', '0.3', False),
    Correction('untimed reservation', ((0, 3),), untimed_reservation_ends, 'Files stayed reserved after their task.',
               'A reservation that was made during a task ends with it', '0.3'),
    Correction('extended claim', ((0, 3),), claim_in_git_is_extended, 'An agent lost its task while it worked in a checkout.',
               'The default claim of 10 minutes is extended', '0.3'),
    Correction('mandate of 0.2.0', ((0, 3),), board_follows_0_2, 'An MCP program with a mandate of 0.2.0 got other answers than from 0.2.0.',
               'a mandate with only the tools of 0.2.0', '0.3'),
    Correction('one job', ((0, 3),), only_one_job_acquires, 'Two jobs in different clones both got a reservation or a task.',
               "cannot take, extend or release another's claim or reservation", '0.3'),
    Correction('stopped epic', ((0, 4),), subtask_is_withheld, 'Agents did the subtasks of an epic that was blocked or cancelled.',
               'subtasks of a blocked or cancelled epic'),
    Correction('resumed subtask', ((0, 4),), subtask_is_resumed, 'An addition: the subtasks of an epic that is unblocked or reopened are news.',
               'subtasks of an epic that is unblocked or reopened', changes_state=False),
    Correction('reservation', ((0, 4),), reservation_outlasts_task,
               'A reservation for a stated time ended with the task, so another member got the file before the merge.',
               'A reservation with `minutes` outlasts its task', '0.4'),
    Correction('retry', ((0, 4),), retry_is_repeat, 'A retry from another checkout acted twice.',
               'from another checkout is a repeat', '0.4'),
    Correction('news', ((0, 4),), news_is_not_repeated, 'Each new clone got the news that the agent had already read.',
               'A new clone skips the news', '0.4', False),
    Correction('own action', ((0, 4),), own_action_is_no_news, 'A job got its own actions in another clone as news.',
               'is no news to a script in another clone', '0.4', False),
    Correction('hung claim', ((0, 4),), hung_claim_ends, 'Outside git, a client that hung kept its task for eight hours.',
               'Outside git, the default claim of 10 minutes is not extended', '0.4'),
    Correction('next step', ((0, 4),), work_continues_elsewhere, 'A job could not finish or update its own task in another clone.',
               'can finish or update a task that it took in another clone', '0.4'),
    Correction('own work', ((0, 4),), own_work_is_listed, 'A job did not see its own claims and reservations in another clone.',
               'lists the claims and reservations of the other scripts', '0.4', False),
    Correction('release', ((0, 4),), own_reservation_is_released, 'A job could not release its own reservation in another clone.',
               'can release a reservation of another clone by name', '0.4'),
    Correction('lock', ((0, 5),), only_one_job_acquires, 'Two jobs in different clones both got a reservation or a task.',
               'Only one of two scripts in different clones'),
    Correction('question', ((0, 5),), holder_asks, 'A worker that needed a decision could not postpone its task, and got it again for ever.',
               'with a note asks a question'),
    Correction('empty removal', ((0, 3), (0, 4), (0, 5)), empty_removal_fails, 'It reported success for a file that it had not removed.',
               'fail if they remove nothing', changes_state=False),
    Correction('erased attachment', ((0, 5),), attachments_are_erased, "Erasing all of a task left its attachments, and did not say so.",
               "also erases the task's attachments"),
    Correction('following copy', ((0, 5),), copy_follows,
               'A Python program that never ran its loop, or had not for long, read old values without noticing.',
               'The copy can change between two reads', changes_state=False),
    Correction('freed copy', ((0, 5),), retired_copy_is_freed, 'Each rotation left a copy of all data in memory and on disk for ever.',
               'delete the retired copy', changes_state=False),
    Correction('first file', ((0, 5),), first_file_follows, 'With an old file, these commands examined a committee that had retired.',
               'examine the successor', changes_state=False),
    Correction('old backup', ((0, 5),), old_backup_is_forked,
               'It refused to fork a backup because its committee had a majority, although that committee had retired.',
               'delete the retired copy', changes_state=False),
    Correction('later proof', ((0, 5),), proof_crosses_rotation, 'An addition: the first file verifies a proof from after a rotation.',
               'Proofs verify across rotations that keep the data', changes_state=False),
    Correction("others' copies", ((0, 6),), others_keep_their_copies, "An admin's repeated removal erased the other members' files.",
               "never removes another member's copy"),
    Correction('still copy', ((0, 6),), copy_stands_still, 'After run(), two reads could show a state that never existed.',
               'its copies stand still', changes_state=False),
    Correction('kept log', ((0, 6),), retired_log_is_kept, 'A change of writers deleted the earlier log at once.',
               'keep its log on disk', changes_state=False),
]


def correction_of(sequence, difference):
    history, is_new_directory = History(sequence), not sequence.upgrades and not sequence.setting
    return next((correction for correction in CORRECTIONS if sequence.version in correction.releases and
                 (is_new_directory or not correction.setting) and correction.applies(history, difference)), None)
