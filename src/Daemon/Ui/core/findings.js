// The findings of "consul-fast doctor" on certificates, backups, federation, peerings and performance. The agent runs the checks.
import { call } from './api.js';

const refreshInterval = 30_000;
const areas = {
  certificates: { title: 'Certificates', headline: 'certificates need attention' },
  backups: { title: 'Backups', headline: 'backups are failing' },
  federation: { title: 'Federation', headline: 'a federated datacenter is unavailable' },
  peering: { title: 'Peering', headline: 'a peering needs attention' },
  performance: { title: 'Performance', headline: 'requests may be slow or rejected' },
};

/** `list` is [{state, title, headline, detail, command}], with causes first. `refresh` never waits, because a check can take seconds. */
export function doctorFindings({ dc, signal, draw }) {
  let due = 0;
  const findings = {
    list: [],
    refresh() {
      if (Date.now() < due) return;
      due = Infinity;
      call('internal/ui/findings', { query: { dc }, signal }).then(show, keepUnlessUnexpected).finally(() => { due = Date.now() + refreshInterval; });
    },
  };

  function show({ data }) {
    findings.list = (data.Findings ?? []).filter(finding => finding.Severity !== 'advisory').map(({ Area, Severity, Message, Remedy }) => ({
      ...areas[Area], state: Severity, detail: `${Message.replace(/^./, letter => letter.toUpperCase())}.`, command: Remedy,
    }));
    draw();
  }

  /** The overview reports an unreachable agent itself, and the last findings may explain it. */
  function keepUnlessUnexpected(error) {
    if (!error.kind && !signal.aborted) throw error;
  }

  return findings;
}
