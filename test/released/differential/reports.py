"""Makes the JSON of the operators' commands comparable. Most of it is a measurement, of which only the key and the type count."""
from .compare import UNKNOWN, Table

# The keys whose values follow from the steps alone.
EXACT = {
    'component', 'name', 'host_name', 'kind', 'type', 'format', 'file', 'node', 'member', 'machine', 'module', 'private', 'own_program',
    'peer', 'operator', 'roster', 'first_roster', 'writers', 'stable_id', 'deployment', 'surface', 'fingerprint', 'replacement',
    'members', 'voting', 'answered', 'available', 'healthy', 'settled', 'retired', 'in_effect', 'place', 'has_log', 'silent', 'damages',
    'rule', 'quorum', 'to_forge', 'to_fork', 'allowed', 'verdict', 'problems', 'warnings', 'missing', 'origins', 'mib',
    'ok', 'equal', 'valid', 'divergence', 'loaded', 'from_backup', 'state_kept', 'key', 'value', 'found', 'version',
    'event', 'step', 'decision', 'needed', 'backed', 'ended',
}
RANDOM_IN_FORKS = {'name', 'peer', 'operator', 'stable_id', 'deployment'}
# Lists whose rows have a name. A row that appears or disappears is a difference, except in a catalog.
TABLES = {'nodes': 'peer', 'members': 'peer', 'components': 'deployment', 'spanned': 'deployment', 'surfaces': 'name', 'logs': 'deployment'}
CATALOGS = {'caps': 'name', 'revisions': 'machine'}
# Their rows come and go: connections, refusals and recent events.
TRANSIENT = {'links', 'bonds', 'refused', 'course', 'trace', 'agreed', 'notes', 'holders', 'turns'}


def outline(value, names, key='', exact=EXACT):
    def inner(part, its_key=key):
        return outline(part, names, its_key, exact)

    if isinstance(value, dict):
        return '<dict>' if key == 'files' else {name: inner(part, name) for name, part in value.items()}  # how a backup is laid out may change
    if not isinstance(value, list):
        if key in exact and not (key == 'problems' and isinstance(value, str)):
            return names.normalize_text(value, hide_hashes=False) if isinstance(value, str) else value
        return UNKNOWN if value is None else f'<{type(value).__name__}>'
    if key in TRANSIENT:
        return '<list>'
    if key == 'files':
        return dict.fromkeys(value, True)
    if key == 'findings':
        return {row['check']: {'keys': dict.fromkeys(row, True), 'verdicts': sorted({r['verdict'] for r in value if r['check'] == row['check']})} for row in value}
    if (column := (TABLES | CATALOGS).get(key)) in exact and all(isinstance(row, dict) and column in row for row in value):
        return (Table if key in TABLES else dict)({inner(row[column], column): inner(row) for row in value})
    return [inner(row) for row in value if not (isinstance(row, dict) and row.get('event') == 'note')]  # notes are sentences for people
