// Tracks whether the agent is reachable and the cluster has a leader. Lists use stale reads from any server, so they do not reveal this.
import { call } from './api.js';

const every = 15_000, withoutLeader = 2_000;
const listeners = new Set();
const tell = () => [...listeners].forEach(listener => listener());
let felt = 0, lastResponse = null, sinceDatacenter = null, isLoadingContact = false, again = () => {};

/**
 * state: empty when healthy, otherwise offline or leaderless. since: the agent's last response or the last contact with a leader; null
 * if unknown. refusal: the error with which a reachable agent rejects a refresh.
 */
export const pulse = { state: '', since: null, refusal: null, get writes() { return !this.state; } };

export function onPulse(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Updates the state from a response, or from a request that got none. */
export function feel({ live, leader }) {
  felt = Date.now();
  if (live) lastResponse = felt;
  const state = !live ? 'offline' : !leader ? 'leaderless' : '';
  if (state === pulse.state) return;
  Object.assign(pulse, { state, since: live ? null : lastResponse });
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
  if (pulse.state === 'leaderless' && (!pulse.since || sinceDatacenter !== datacenter())) loadLastLeaderContact(datacenter());
}

/** A stale read reports how long ago the responding server last heard from a leader. */
async function loadLastLeaderContact(dc) {
  if (isLoadingContact) return;
  isLoadingContact = true;
  const reply = await call('catalog/service/consul', { query: { dc, stale: '' } }).catch(() => null);
  isLoadingContact = false;
  // A server that never had a leader reports zero, or the largest possible duration.
  const since = reply && !reply.leader && reply.lastContact > 0 && reply.lastContact < Date.now() ? Date.now() - reply.lastContact : null;
  if (pulse.state !== 'leaderless' || since === pulse.since) return;
  pulse.since = since;
  sinceDatacenter = dc;
  tell();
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
