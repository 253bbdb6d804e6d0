using System.Collections.Concurrent;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The peerings during one term of leadership, with a <see cref="PeeringWorker"/> for each. Thread safe.</summary>
/// <param name="leadership">Canceled when the term ends.</param>
internal sealed class PeerTerm(PeerContext context, CancellationToken leadership)
{
    private readonly ConcurrentDictionary<string, PeeringLink> _links = new(StringComparer.OrdinalIgnoreCase);

    private readonly ImportMemory _memory = new(MemoryBudget.Process.GetImportBytes(context.Server.Config.Limits.Peering));

    public CancellationToken Leadership => leadership;

    public PeeringLink GetLink(string peeringId) => _links.GetOrAdd(peeringId, _ => new PeeringLink(context, _memory));

    public PeeringLink? FindLink(string peeringId) => _links.GetValueOrDefault(peeringId);

    /// <summary>Runs until the term ends and no stream writes any more.</summary>
    public async Task RunAsync()
    {
        var workers = new Dictionary<string, Task>();
        var watches = new WatchSet();
        while (!leadership.IsCancellationRequested)
        {
            ClusterState state = context.State;
            watches.Clear();
            foreach (string id in workers.Where(static pair => pair.Value.IsCompleted).Select(static pair => pair.Key).ToList())
                workers.Remove(id);
            foreach (ClusterPeering peering in state.Peerings(watches).Value.Where(peering => !workers.ContainsKey(peering.Id)))
                workers.Add(peering.Id, Task.Run(() => WorkAsync(peering.Id), CancellationToken.None));
            await context.Server.Store.Watches.WaitAsync(watches, state.Version, PeerContext.IdleWait, leadership);
        }

        await Task.WhenAll(workers.Values);
        foreach (PeeringLink link in _links.Values) (await link.EnterAsync()).Dispose();
    }

    private async Task WorkAsync(string id)
    {
        var worker = new PeeringWorker(context, id, GetLink(id));
        await BackgroundTask.SuperviseAsync("peering", worker.RunAsync, context.Time, context.Logger, leadership);
        if (!leadership.IsCancellationRequested) _links.TryRemove(id, out _);
    }
}
