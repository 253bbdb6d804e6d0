using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>A received resource that has not been applied.</summary>
/// <param name="Size">The size of its content, in bytes.</param>
/// <param name="IsRetry">Whether an earlier round has rejected it.</param>
internal sealed record PendingImport(PeerResourceKey Key, string Id, string Nonce, PeerResource Resource, int Size, bool IsRetry = false)
{
    /// <summary>The approximate memory of a decoded resource, besides its content.</summary>
    private const int Overhead = 1024;

    /// <summary>The approximate memory that the resource holds, in bytes.</summary>
    public long Weight { get; } = Overhead + Resource switch
    {
        PeerResource.Service service => service.Memory,
        PeerResource.Listing listing => MemoryEstimate.ForTexts(listing.Names),
        _ => 2L * Size,
    };

    /// <summary>Whether the resource changes the peering or its trust bundle, instead of the imported catalog.</summary>
    public bool IsRecord => Resource is PeerResource.Bundle or PeerResource.Addresses;
}

/// <summary>
/// Turns received resources into commands. A stream has one round at a time. The round shares no mutable state with the rest of the
/// session, so another thread may plan it.
/// </summary>
/// <param name="items">In order of arrival: either services and lists, or a single record.</param>
internal sealed class ImportRound(IReadOnlyList<PendingImport> items, PeerSessionOptions options, ImportSizes sizes)
{
    /// <summary>Comparing this many received bytes with the catalog costs as much as one changed row.</summary>
    private const int BytesPerRow = 4096;

    private readonly string?[] _rejections = new string?[items.Count];

    public IReadOnlyList<PendingImport> Items => items;

    /// <summary>Whether no other writer may change a peering or a trust bundle between planning and the end of the round.</summary>
    public bool WritesRecords => items[0].IsRecord;

    /// <summary>What the round counts against the import rate, in rows. Known after planning.</summary>
    public double Cost { get; private set; }

    /// <summary>Returns why an item was left out of the commands, or null.</summary>
    public string? GetRejection(int index) => _rejections[index];

    /// <summary>Returns the commands to apply, in order; none if the state already has the resources.</summary>
    public IReadOnlyList<ICommandRequest> Plan(ClusterState state)
    {
        // After a new token, the record may describe another cluster than the one on this stream.
        if (state.PeeringById(options.Peering.Id, watches: null).Value is not { IsActive: true } peering
            || state.PeeringSecrets(peering.Id, watches: null)?.Active != options.Secret)
        {
            return [];
        }

        Cost = items.Sum(static item => (double)item.Size) / BytesPerRow;
        if (!WritesRecords) return PlanCatalog(state);
        ICommandRequest? command = items[0].Resource is PeerResource.Bundle bundle
            ? PlanBundle(state, peering, bundle.Value) : PlanAddresses(peering, ((PeerResource.Addresses)items[0].Resource).Values);
        // Such a write makes proxies rebuild their listeners, so it uses up a whole second.
        if (command is not null) Cost += options.Limits.ImportRate;
        return command is null ? [] : [command];
    }

    private static PeeringWriteRequest? PlanAddresses(ClusterPeering peering, IReadOnlyList<string> addresses) =>
        addresses.SequenceEqual(peering.PeerServerAddresses ?? []) ? null : new(peering with { PeerServerAddresses = addresses });

    private TrustBundleWriteRequest? PlanBundle(ClusterState state, ClusterPeering peering, PeeringTrustBundle bundle)
    {
        IReadOnlyList<string> roots = bundle.RootPems!;
        bool isStored = state.TrustBundle(peering.Name, watches: null).Value is { } stored && stored.TrustDomain == bundle.TrustDomain
            && stored.ExportedPartition == bundle.ExportedPartition && roots.SequenceEqual(stored.RootPems ?? [])
            && roots.SequenceEqual(peering.PeerCaPems ?? []);
        if (isStored) return null;
        _rejections[0] = PeerTrust.CheckBundle(state, peering.Name, bundle);
        return _rejections[0] is null ? new(bundle with { PeerName = peering.Name }) : null;
    }

    private List<TxnRequest> PlanCatalog(ClusterState state)
    {
        string peer = options.Peering.Name;
        var batch = new ImportBatch(state, peer);
        sizes.Refresh(state);
        for (int i = 0; i < items.Count; i++)
        {
            if (items[i].Resource is PeerResource.Service service)
            {
                _rejections[i] = PeerTrust.CheckService(state, peer, service.TrustDomain) ?? Replace(batch, items[i], service);
                continue;
            }

            IReadOnlyList<string> names = ((PeerResource.Listing)items[i].Resource).Names;
            batch.RetainServices(names);
            sizes.Retain(new ListedServices(names));
        }

        sizes.Settle();
        List<TxnRequest> requests = [.. batch.Requests];
        Cost += requests.Sum(static request => request.Ops?.Count ?? 0);
        return requests;
    }

    private string? Replace(ImportBatch batch, PendingImport item, PeerResource.Service service)
    {
        var size = new ImportSize(service.Instances.Count, item.Size, service.Memory);
        string? error = sizes.Reserve(item.Key, size) ?? batch.ReplaceService(service.Name, service.Instances);
        if (error is null) sizes.Set(item.Key, size);
        return error;
    }
}
