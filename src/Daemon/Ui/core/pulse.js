// Tracks whether the agent is reachable and the cluster has a leader. Lists use stale reads from any server, so they do not reveal this.
import { call } from './api.js';

const every = 15_000, withoutLeader = 2_000;
const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());
let felt = 0, again = () => {};

/** state: empty when healthy, otherwise offline or leaderless. refusal: the error with which a reachable agent rejects a refresh. */
export const pulse = { state: '', since: 0, refusal: null, get writes() { return !this.state; } };

export function onPulse(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Updates the state from a response, or from a request that got none. */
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

/** @param datacenter returns the datacenter being viewed */
export function startBeating(datacenter) {
  let timer;
  again = () => {
    clearTimeout(timer);
    timer = setTimeout(() => beat(datacenter).then(again), pulse.state === 'leaderless' ? withoutLeader : every);
  };
  beat(datacenter).then(again);
}
