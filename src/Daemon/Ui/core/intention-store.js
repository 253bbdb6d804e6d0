// Intention writes. The intentions of one destination form one config entry, which is written with check-and-set wherever the
// API supports it. Otherwise only the single intention is written, immediately after it is read again.
import { Failure, call, path } from './api.js';
import { rethrowUnlessApplied } from './changes.js';
import { isOf, isSame } from './intentions.js';

const mostTries = 5;
const content = ({ Action, Permissions, Description }) => ({ ...(Permissions?.length ? { Permissions } : { Action }), Description });

/**
 * Writes an intention, or deletes it if `wanted` is null. Resolves to null if the stored intention no longer matches `seen`, and
 * otherwise to a function that undoes the change.
 */
export async function change(dc, names, seen, wanted) {
  const find = all => all.find(one => isOf(one, names)) ?? null;
  let refused, undo;
  for (let tries = 0; tries < mostTries; tries++) {
    const all = await read(dc, names.destination), old = find(all), index = all[0]?.ModifyIndex ?? 0;
    // A browser resends a request whose connection was reset, so a write can be rejected because of its own first attempt.
    if (!isSame(old, seen)) return undo && isSame(old, wanted) ? undo : null;
    undo = async () => await change(dc, names, wanted, old) !== null;
    // An entry cannot be empty, or deleted with check-and-set. If a rejected index stays unchanged, the entry is a secondary datacenter's replica.
    const isLast = !wanted && all.length === 1, isCopy = index === refused;
    try {
      if ((all[0] ?? wanted).ID && !wanted?.Permissions?.length) await writeById(dc, old, wanted);
      else if (isLast || isCopy) await send('connect/intentions/exact', { dc, ...names }, wanted && content(wanted));
      else if (!await writeEntry(dc, names, index, wanted)) { refused = index; continue; }
    } catch (error) {
      await rethrowUnlessApplied(error, async () => isSame(find(await read(dc, names.destination)), wanted));
    }
    return undo;
  }
  throw new Failure('refused', `Too many concurrent changes to the intentions of ${names.destination}.`);
}

const send = (at, query, body, method = body ? 'PUT' : 'DELETE') => call(at, { method, query, body: body && JSON.stringify(body) });

/** Reads the intentions of one config entry. Each intention carries the entry's indexes. */
async function read(dc, name) {
  const { data } = await call('connect/intentions/match', { query: { dc, by: 'destination', name } });
  const all = (Object.values(data)[0] ?? []).filter(one => !one.SourcePeer && one.DestinationName.toLowerCase() === name.toLowerCase());
  if (all.length && all[0].DestinationName !== name) throw new Failure('refused', `The intentions of ${name} are stored under ${all[0].DestinationName}.`);
  return all;
}

/** Writing the config entry would strip the IDs from all its intentions, and tools refer to intentions by those IDs. */
function writeById(dc, old, wanted) {
  const body = wanted && { SourceName: wanted.SourceName, DestinationName: wanted.DestinationName, ...content(wanted), Meta: (old ?? wanted).Meta };
  return old ? send(`connect/intentions/${path(old.ID)}`, { dc }, body) : send('connect/intentions', { dc }, body, 'POST');
}

/** Resolves to false if the entry has changed since `index`. */
async function writeEntry(dc, { source, destination }, index, wanted) {
  const entry = index ? await readEntry(dc, destination) : { Kind: 'service-intentions', Name: destination, Meta: wanted.Meta, Sources: [] };
  if (!entry) return false;
  const noted = entry.Sources.find(each => Object.keys(each.LegacyMeta ?? {}).length);
  if (noted) throw new Failure('refused', `Permissions cannot be combined with the metadata of ${noted.Name} → ${destination}.`);
  const Sources = entry.Sources.map(({ LegacyID, LegacyMeta, LegacyCreateTime, LegacyUpdateTime, ...rest }) => rest);
  const place = Sources.findIndex(each => each.Name === source && !each.Peer);
  Sources.splice(place < 0 ? Sources.length : place, 1, ...wanted ? [{ Name: source, ...content(wanted) }] : []);
  return (entry.ModifyIndex ?? 0) === index && (await send('config', { dc, cas: index }, { ...entry, Sources })).data;
}

async function readEntry(dc, name) {
  try {
    return (await call(`config/service-intentions/${path(name)}`, { query: { dc } })).data;
  } catch (fault) {
    if (fault.kind === 'missing') return null;
    throw fault;
  }
}
