"""Reads layers.txt: what each folder may use, and to which subject it belongs."""
import graphlib
import os
from collections.abc import Iterable

ANY = 'any'  # the section of the folders that combine subjects
NOT_FOLDERS = '*', 'mosaik', 'public'


def holder(folders: Iterable[str], path: str) -> str | None:
    """The longest of the folders that holds path. In their names, * stands for any one name."""
    parts = path.split('/')[:-1]
    fitting = [name for name in folders if name.count('/') < len(parts) and
               all(wanted in ('*', part) for wanted, part in zip(name.split('/'), parts))]
    return max(fitting, key=lambda name: name.count('/')) if fitting else None


class Layers:
    def __init__(self, path: str) -> None:
        self.name = os.path.basename(path)
        self.table: dict[str, set[str]] = {}  # the grants of each folder
        self.subjects: dict[str, list[str]] = {}  # in order, each with the patterns of its other tests
        self.subject: dict[str, str] = {}  # of each folder that has one
        self.member: list[str] = []  # the folders of src/group, from the lowest
        self.errors: list[str] = []
        self.section = ANY
        with open(path, encoding='utf-8') as f:
            for number, line in enumerate(f, 1):
                if line := line.split('#')[0].strip():
                    self.add(line, f'{self.name}:{number}')
        self.check_cycles()
        self.check_subjects()

    def add(self, line: str, where: str) -> None:
        folder, colon, grants = line.partition(':')
        if line.startswith('[') and line.endswith(']'):
            self.section = line[1:-1]
            if self.section != ANY:
                self.subjects.setdefault(self.section, [])
        elif line.startswith('tests =') and self.section != ANY:
            self.subjects[self.section] += line.split()[2:]
        elif line.startswith('member ='):
            self.member = line.split()[2:]
        elif not colon:
            self.errors.append(f'{where}: no colon')
        else:
            self.table[folder.strip()] = set(grants.split())
            if self.section != ANY:
                self.subject[folder.strip()] = self.section

    def uses(self, folder: str) -> list[str]:
        return sorted(grant for grant in self.table[folder] if grant not in NOT_FOLDERS and grant[0] != '<')

    def check_cycles(self) -> None:
        """Each grant names a folder of the table, and no folder reaches itself through them."""
        uses = {folder: self.uses(folder) for folder in self.table}
        self.errors += [f'{self.name}: {folder} is granted {grant}, which has no line'
                        for folder in uses for grant in uses[folder] if grant not in uses]
        try:
            graphlib.TopologicalSorter(uses).prepare()
        except graphlib.CycleError as e:
            self.errors.append(f'{self.name}: a cycle: {" -> ".join(reversed(e.args[1]))}; '
                               'move what they share to a lower folder')

    def check_subjects(self) -> None:
        order = [*self.subjects, ANY]
        for folder, subject in self.subject.items():
            for grant in self.uses(folder) + ['*'] * ('*' in self.table[folder]):
                used = self.subject.get(grant, ANY)
                if order.index(used) > order.index(subject):
                    self.errors.append(f'{self.name}: {folder} of [{subject}] is granted {grant} of the later [{used}]; '
                                       'move what they share to the earlier subject')

    def folder_of(self, path: str) -> str | None:
        return holder(self.table, path)

    def subject_of(self, path: str) -> str | None:
        folder = holder(self.subject, path)
        return None if folder is None else self.subject[folder]
