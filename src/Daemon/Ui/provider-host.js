// Runs in the metrics provider frame before the operator's scripts. Exposes Consul's provider API, and handles calls from the web UI.
(() => {
  const providers = new Map(), fetching = new Map();
  let provider, fetches = 0, broken = '';
  const tell = message => parent.postMessage(message, '*');

  /** Fetches through the web UI, which sends requests only to the metrics proxy. */
  const proxied = (path, options) => new Promise((done, fail) => {
    fetching.set(++fetches, { done, fail });
    tell({ fetch: fetches, path: String(path), headers: [...new Headers(options?.headers)] });
  });

  function init(name, options) {
    if (!providers.has(name)) throw new Error(broken || `No file registers the metrics provider "${name}".`);
    provider = Object.create(providers.get(name));
    provider.init({ ...options, fetch: proxied });
  }

  window.consul = { registerMetricsProvider: (name, methods) => providers.set(name, methods) };
  addEventListener('error', ({ message }) => { broken ||= `${window.consul.file}: ${message.replace(/^Uncaught /, '')}`; });
  addEventListener('message', async ({ source, data }) => {
    if (source !== parent) return;
    if (data.fetch) {
      const { done, fail } = fetching.get(data.fetch);
      fetching.delete(data.fetch);
      return data.fault ? fail(new TypeError(data.fault)) : done(new Response(data.text || null, { status: data.status }));
    }
    try {
      tell({ call: data.call, result: JSON.stringify(await (data.method === 'init' ? init(...data.args) : provider[data.method](...data.args))) });
    } catch (fault) {
      tell({ call: data.call, fault: fault?.message ?? String(fault) });
    }
  });
})();
