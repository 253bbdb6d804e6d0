// Tracks whether the agent is reachable and the cluster has a leader. Lists use stale reads from any server, so they do not reveal this.
import { request } from './api.js';

/** A frozen agent is noticed within `every` plus `timeout`, while a blocking query may still wait for a minute. */
const every = 10_000, timeout = 10_000, withoutLeader = 2_000;
const listeners = new Set(), refusals = new Map();
const tell = () => [...listeners].forEach(listener => listener());
let lastResponse = null, sinceDatacenter = null, isLoadingContact = false, again = () => {};

/**
 * state: empty when healthy, otherwise offline or leaderless. since: the agent's last response or the last contact with a leader; null
 * if unknown. refusal: the error because of which some of the displayed data is not refreshed.
 */
export const pulse = { state: '', since: null, refusal: null, get writes() { return !this.state; } };

export function onPulse(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Updates the state from a response, or from a request that got none. */
export function feel({ live, leader }) {
  if (live) lastResponse = Date.now();
  const state = !live ? 'offline' : !leader ? 'leaderless' : '';
  if (state === pulse.state) return;
  Object.assign(pulse, { state, since: live ? null : lastResponse });
  again();
  tell();
}

/** @param source identifies the query, so that the success of another query does not clear the error */
export function feelRefusal(source, fault) {
  if (fault) refusals.set(source, fault);
  else refusals.delete(source);
  const [first = null] = refusals.values();
  if (first?.message === pulse.refusal?.message) return;
  pulse.refusal = first;
  tell();
}

async function beat(datacenter) {
  if (document.hidden) return;
  try {
    feel({ live: true, leader: !!(await request('status/leader', { query: { dc: datacenter() }, timeout })).data });
  } catch (fault) {
    if (fault.kind === 'offline' || fault.kind === 'leaderless') feel({ live: fault.kind !== 'offline', leader: false });
  }
  if (pulse.state === 'leaderless' && (!pulse.since || sinceDatacenter !== datacenter())) loadLastLeaderContact(datacenter());
}

/** A stale read reports how long ago the responding server last heard from a leader. */
async function loadLastLeaderContact(dc) {
  if (isLoadingContact) return;
  isLoadingContact = true;
  const reply = await request('catalog/service/consul', { query: { dc, stale: '' } }).catch(() => null);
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
  document.addEventListener('visibilitychange', () => beat(datacenter));
  beat(datacenter).then(again);
}
