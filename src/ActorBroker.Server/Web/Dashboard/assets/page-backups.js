// Continuous backups. Creating and restoring them is left to the command line.
import { command } from './api.js';
import { el } from './dom.js';
import { count, span } from './format.js';
import { answer, code, heading, note, sentence, table } from './parts.js';

const problems = backup => [...backup.problem ? [backup.problem] : [], ...backup.losses];

export const pages = {
  backups: {
    title: () => 'Backups',
    queries: () => ({ backups: command('backup status') }),
    everyMs: 5000,
    render: (_route, _, { backups }) => [
      heading(null, 'Backups'),
      note('A backup continuously copies the cluster to a bucket or a directory. Create one with ', code('actorbroker backup create'), '.'),
      answer(backups, rows => rows.length === 0 ? note('There are no backups.') : table(count(rows.length, 'backup'), [
        { title: 'Backup', key: b => b.backup, cell: b => b.backup },
        { title: 'Target', minor: true, cell: b => code(b.url) },
        { title: 'Interval', right: true, minor: true, cell: b => span(b.intervalMs / 1000) },
        { title: 'Retention', right: true, minor: true, cell: b => span(b.retentionMs / 1000) },
        { title: 'Age of latest point', right: true, cell: b => span(b.ageSeconds) },
        { title: 'Problems', cell: b => problems(b).length ? problems(b).map(text => el('p.bad', null, sentence(text))) : '–' },
      ], rows)),
    ],
  },
};

export const changes = {};
