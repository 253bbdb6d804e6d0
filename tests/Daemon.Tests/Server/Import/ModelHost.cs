using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Import.Core;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Daemon.Tests.Server.Import;

internal enum Product
{
    None,
    Consul,
    ConsulFast,
}

/// <summary>A host of the <see cref="ImportSimulation"/>. Each durable write is a step, so a crash can come between two.</summary>
internal sealed class ModelHost(string id, string[] voters, ulong snapshotIndex)
{
    private readonly Queue<Action> _writes = new();
    private ImportAgreement? _agreement;
    private ImportTag? _tag;
    private ConsulPosition? _origin;

    public string Id => id;

    public Product Running { get; private set; }

    /// <summary>Null once the disk was lost.</summary>
    public ModelReplica? Consul { get; private set; } = new(id, [new ModelEntry(1, Voters: voters)]);

    public ModelReplica Own { get; private set; } = new(id, []);

    public string Cluster { get; set; } = "";

    /// <summary>The content of <c>peers.json</c>.</summary>
    public string[]? Peers { get; set; }

    /// <summary>The other servers, as gossip last reported them.</summary>
    public Dictionary<string, ImportPeer> View { get; } = [];

    /// <summary>The last decision to wait since the start.</summary>
    public ImportStep.Wait? Waiting { get; private set; }

    public bool HasTakenPart => _origin is not null || Own.Log.Count > 0;

    /// <summary>The replica that takes part in Raft; null while the host is stopped or fenced.</summary>
    public ModelReplica? Active => Running == Product.Consul ? Consul : Running == Product.ConsulFast && _agreement is null ? Own : null;

    public ImportPeer Announcement => Running == Product.Consul
        ? new(id, id, IsAlive: true, IsConsul: true, Tag: null, Cluster: "") : new(id, id, IsAlive: true, IsConsul: false, _tag, Cluster);

    private ConsulPosition Position => new(Consul!.End.Term, Consul.End.Index, snapshotIndex);

    public void Start(Product product)
    {
        Running = product;
        if (product != Product.ConsulFast) return;
        if (Own.Log.Count == 0) Cluster = "";
        if (Consul is null) return;
        if (Own.Log.Count > 0)
        {
            _tag = new ImportTag(ImportRole.Member, _origin ??= Position);
            return;
        }

        _agreement = _origin is { } origin ? new(id, origin, null)
            : new(id, Position, Peers is null ? Consul.Configuration : ModelReplica.CreateConfiguration(Peers));
        _tag = _agreement.GetTag([]);
    }

    public void Stop()
    {
        (Running, _agreement, _tag, Waiting) = (Product.None, null, null, null);
        _writes.Clear();
        View.Clear();
        Own.IsLeader = false;
        Consul?.IsLeader = false;
    }

    public void LoseDisk()
    {
        Reset();
        Consul = null;
    }

    /// <summary>Stops the host, and deletes everything but Consul's files.</summary>
    public void Reset()
    {
        Stop();
        (_origin, Cluster, Own) = (null, "", new ModelReplica(id, []));
    }

    /// <summary>Decides, or carries out the next step of a decision.</summary>
    public void Step(string newCluster)
    {
        if (_agreement is null) return;
        if (_writes.TryDequeue(out Action? write))
        {
            write();
            return;
        }

        _tag = _agreement.GetTag([.. View.Values]);
        ImportStep step = _agreement.Decide([.. View.Values]);
        Waiting = step as ImportStep.Wait;
        if (step is ImportStep.Import)
        {
            var first = new ModelEntry(Position.Term + 1, Voters: Peers ?? Consul!.Voters);
            _tag = new ImportTag(ImportRole.Importer, Position);
            _writes.Enqueue(() => Cluster = newCluster);
            _writes.Enqueue(() => Own = new ModelReplica(id, [.. Consul!.Log, first]));
            _writes.Enqueue(() => _origin = Position);
            _writes.Enqueue(() => (_tag, _agreement) = (new ImportTag(ImportRole.Member, Position), null));
        }
        else if (step is ImportStep.Follow follow)
        {
            _writes.Enqueue(() => _origin ??= follow.Origin);
            _writes.Enqueue(() => Cluster = follow.Server.Cluster);
            _writes.Enqueue(() => (_tag, _agreement) = (new ImportTag(ImportRole.Member, follow.Origin), null));
        }
    }
}
