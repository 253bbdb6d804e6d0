// Service traffic metrics from the configured provider: Prometheus, or scripts written for Consul's UI.
import { apiAddress, settings } from './api.js';
import { prometheus } from './prometheus.js';
import { token } from './session.js';

const proxy = apiAddress('internal/ui/metrics-proxy/').href, patience = 30_000;
let starting = null;

export const hasMetrics = !!settings.metrics.provider;

/** Resolves to a function that calls a provider method by name. */
export const provider = () => starting ??= start().catch(fault => { starting = null; throw fault; });

async function start() {
  const { provider: name, options, isProxied, hasFiles } = settings.metrics;
  if (hasFiles) {
    const frame = await openFrame();
    await frame.call('init', name, { ...JSON.parse(options || '{}'), metrics_proxy_enabled: isProxied }).catch(fault => { frame.close(); throw fault; });
    return frame.call;
  }
  if (name !== 'prometheus') throw new Error(`The metrics provider "${name}" is not built in, and ui_config.metrics_provider_files names no script.`);
  if (!isProxied) throw new Error('Prometheus is queried through the agent: set ui_config.metrics_proxy.base_url.');
  const methods = prometheus(throughProxy);
  return (method, ...args) => methods[method](...args);
}

/** Ensures that the token is sent only to the metrics proxy, whatever the path contains. */
async function throughProxy(path, headers = []) {
  const url = new URL(proxy + path.replace(/^\//, ''));
  if (!url.href.startsWith(proxy) || /%2f|%5c/i.test(url.pathname)) throw new Error(`${path} is not a metrics proxy path.`);
  const answer = await fetch(url, { headers: [...headers, ...token() ? [['X-Consul-Token', token()]] : []], redirect: 'error', cache: 'no-store', signal: AbortSignal.timeout(patience) })
    .catch(() => { throw new Error('The agent or its metrics backend is not responding. Check ui_config.metrics_proxy.base_url.'); });
  return { status: answer.status, text: await answer.text() };
}

/** Provider scripts run in a sandboxed frame that can only exchange messages with the web UI. */
async function openFrame() {
  const frame = Object.assign(document.createElement('iframe'), { hidden: true, sandbox: 'allow-scripts', src: '~provider' });
  const calls = new Map(), open = new AbortController(), tell = message => frame.contentWindow?.postMessage(message, '*');
  let made = 0;
  addEventListener('message', async ({ source, data }) => {
    if (source !== frame.contentWindow) return;
    if (data.fetch) tell({ fetch: data.fetch, ...await throughProxy(data.path, data.headers).catch(fault => ({ fault: fault.message })) });
    else calls.get(data.call)?.(data);
  }, { signal: open.signal });
  await new Promise(loaded => { frame.onload = loaded; document.body.append(frame); });
  const call = (method, ...args) => new Promise((done, fail) => {
    const id = ++made, timer = setTimeout(() => calls.get(id)({ fault: 'The metrics provider is not responding.' }), patience);
    calls.set(id, ({ result, fault }) => {
      calls.delete(id);
      clearTimeout(timer);
      if (fault === undefined) done(result && JSON.parse(result));
      else fail(new Error(fault));
    });
    tell({ call: id, method, args });
  });
  return { call, close() { open.abort(); frame.remove(); } };
}
