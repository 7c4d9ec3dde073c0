"""A reputation with its own scoring rule. README.md shows how the built-in market uses it."""
from dataclasses import dataclass
from statistics import median_low
from typing import Annotated, Optional

from coalition.organism import Id, Map, Organism, Peer, Refusal, Stream, command, i32, u8, u16, u32, u64

FULL_BPS, STARS_MAX = 10_000, 5
REVIEWERS_MAX, SUBJECTS_MAX = 64, 500  # a round must fit the 64 KiB that an observer accepts
VALID_MS = 600_000


# Readers find a surface by its name and layout, so the next four classes match the built-in reputation's.
@dataclass(frozen=True)
class Score:
    score_bps: u16
    valid_until_ms: u64


@dataclass(frozen=True)
class Pointer:
    member: Annotated[str, '[20]u8']
    surface: Id
    clock: u64
    commit: Id


@dataclass(frozen=True)
class Entry:
    member: Annotated[str, '[20]u8']
    key: Optional[Peer]
    score_bps: u16
    rank: u16
    samples: u32
    fresh_bps: i32  # a market's pool is divided by this
    last: Optional[Pointer] = None


@dataclass(frozen=True)
class Ranks:
    seq: u64
    at_ms: u64
    staff: tuple[Peer, ...]
    entries: tuple[Entry, ...]


@dataclass(frozen=True)
class Review:
    by: Peer
    stars: u8


@dataclass(frozen=True)
class ReviewsContent:
    window_ms: u32 = 60_000


def score(reviews: tuple[Review, ...]) -> int:
    """The scoring rule: the median, so that one extreme review among several does not decide."""
    return median_low(review.stars for review in reviews) * FULL_BPS // STARS_MAX


class Reviews(Organism):
    """Scores each key by the median of its reviews."""

    content: ReviewsContent
    scores: Map[Peer, Score]  # for ACLs
    ranks: Stream[Ranks]      # for a market's pools
    reviewers: Map[Peer, bool]
    reviews: Map[Peer, tuple[Review, ...]]

    @command
    def appoint(self, reviewer: Peer) -> None:
        self.require_operator()
        self.reviewers[reviewer] = True
        if len(self.reviewers) > REVIEWERS_MAX:  # a refusal undoes the write
            raise Refusal(f'full: there are {REVIEWERS_MAX} reviewers; forget one')

    @command
    def review(self, subject: Peer, stars: u8) -> None:
        if not self.from_operator and self.sender not in self.reviewers:
            raise Refusal('reviewer: the operator has not appointed you')
        if stars > STARS_MAX:
            raise Refusal(f'stars: give 0 to {STARS_MAX}')
        others = [review for review in self.reviews.get(subject, ()) if review.by != self.sender]
        self.reviews[subject] = (*others[-REVIEWERS_MAX:], Review(self.sender, stars))
        if len(self.reviews) > SUBJECTS_MAX:
            raise Refusal(f'full: {SUBJECTS_MAX} keys have reviews; the operator can forget one')
        self.publish(subject)

    @command
    def forget(self, key: Peer) -> None:
        self.require_operator()
        self.reviewers.pop(key, None)
        self.reviews.pop(key, None)
        self.scores.pop(key, None)

    def require_operator(self) -> None:
        if not self.from_operator:
            raise Refusal('operator: only the operator may do this')

    def publish(self, key: str) -> None:
        self.scores[key] = Score(score(self.reviews[key]), self.time_ms + self.content.window_ms + VALID_MS)

    def on_start(self) -> None:
        self.set_timer('round', self.time_ms + self.content.window_ms)

    def on_timer(self, name: str) -> None:
        """Ends a round: renews the scores, and publishes the ranking."""
        ranking = sorted(((score(reviews), len(reviews), key) for key, reviews in self.reviews.items()), reverse=True)
        entries = []
        for rank, (bps, samples, key) in enumerate(ranking, 1):
            self.publish(key)
            entries.append(Entry(key[:40], key, bps, rank, samples, fresh_bps=bps))
        self.ranks.append(Ranks(len(self.ranks) + 1, self.time_ms, (), tuple(entries)))
        self.set_timer(name, self.time_ms + self.content.window_ms)


if __name__ == '__main__':
    Reviews.main()
