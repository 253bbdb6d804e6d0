// Whether the agent answers and the cluster has a leader. Lists are read from whichever server is at hand, so they do not tell.
import { call } from './api.js';

const every = 15_000, withoutLeader = 2_000;
const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());
let felt = 0, again = () => {};

/** state: empty when all is well, else offline or leaderless. refusal: why the agent, which answers, does not renew what is shown. */
export const pulse = { state: '', since: 0, refusal: null, get writes() { return !this.state; } };

export function onPulse(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Takes what an answer, or the lack of one, says. */
export function feel({ live, leader }) {
  felt = Date.now();
  const state = !live ? 'offline' : !leader ? 'leaderless' : '';
  if (state === pulse.state) return;
  Object.assign(pulse, { state, since: Date.now() });
  again();
  tell();
}

export function feelRefusal(fault) {
  if (fault?.message === pulse.refusal?.message) return;
  pulse.refusal = fault;
  tell();
}

async function beat(datacenter) {
  if (document.hidden || (!pulse.state && Date.now() - felt < every / 2)) return;
  try {
    feel({ live: true, leader: !!(await call('status/leader', { query: { dc: datacenter() } })).data });
  } catch (fault) {
    if (fault.kind === 'offline' || fault.kind === 'leaderless') feel({ live: fault.kind !== 'offline', leader: false });
  }
}

/** @param datacenter → the one that is looked at */
export function startBeating(datacenter) {
  let timer;
  again = () => {
    clearTimeout(timer);
    timer = setTimeout(() => beat(datacenter).then(again), pulse.state === 'leaderless' ? withoutLeader : every);
  };
  beat(datacenter).then(again);
}
