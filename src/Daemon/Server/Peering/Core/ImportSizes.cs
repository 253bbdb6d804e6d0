using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The size of one imported service, or of several.</summary>
/// <param name="Bytes">The size as the peer encodes it.</param>
/// <param name="Memory">See <see cref="MemoryEstimate.ForInstance"/>.</param>
internal readonly record struct ImportSize(long Instances, long Bytes, long Memory)
{
    public ImportSize Replace(ImportSize old, ImportSize next) =>
        new(Instances - old.Instances + next.Instances, Bytes - old.Bytes + next.Bytes, Memory - old.Memory + next.Memory);
}

/// <summary>Enforces the limits on a peer's imported catalog. A change that adds nothing is accepted even above a limit.</summary>
internal sealed class ImportSizes(string peer, PeeringLimits limits, ImportMemory memory)
{
    private readonly Dictionary<PeerResourceKey, ImportSize> _services = [];
    private ImportSize _total;

    /// <summary>The bytes accepted since the catalog was measured; null if the sizes are unknown.</summary>
    private long? _unmeasured;

    /// <summary>
    /// Measures the catalog if necessary. Services share their nodes, so one service can enlarge the others; measuring again after a
    /// quarter of the limit bounds that error.
    /// </summary>
    public void Refresh(ClusterState state)
    {
        if (!(_unmeasured < limits.MaxImportSize / 4)) Measure(state.ImportedFrom(peer));
        memory.Set(peer, _total.Memory);
        memory.Refresh(state);
    }

    /// <summary>Forgets the sizes, because a round has not been applied completely.</summary>
    public void Invalidate() => _unmeasured = null;

    /// <summary>Reserves the memory for a new version of a service. Returns the limit that it would exceed, or null.</summary>
    public string? Reserve(PeerResourceKey key, ImportSize size)
    {
        ImportSize old = _services.GetValueOrDefault(key), total = _total.Replace(old, size);
        if (size.Instances > 0 && old.Instances == 0 && _services.Count >= limits.MaxServices) return limits.DescribeServices();
        if (size.Instances > old.Instances && total.Instances > limits.MaxInstances) return limits.DescribeInstances();
        if (size.Bytes > old.Bytes && total.Bytes > limits.MaxImportSize) return limits.DescribeImportSize();
        return size.Memory > old.Memory ? memory.TryGrow(peer, total.Memory) : null;
    }

    public void Set(PeerResourceKey key, ImportSize size)
    {
        _services.Remove(key, out ImportSize old);
        if (size.Instances > 0) _services[key] = size;
        _total = _total.Replace(old, _services.GetValueOrDefault(key));
        _unmeasured += size.Bytes;
    }

    /// <summary>Returns the memory that a round has freed, or reserved in vain, to the other peers.</summary>
    public void Settle() => memory.Set(peer, _total.Memory);

    public void Retain(ListedServices listed)
    {
        foreach (PeerResourceKey key in _services.Keys.Where(listed.Removes).ToList()) Set(key, default);
    }

    private void Measure(ClusterState imported)
    {
        _services.Clear();
        _total = default;
        var encoder = new ExportEncoder();
        foreach (ServiceTags service in imported.Services(watches: null).Value)
        {
            IReadOnlyList<CheckServiceNode> instances = imported.CheckServiceNodes(service.Service, watches: null).Value;
            Set(
                PeerResourceKey.ForService(service.Service),
                new ImportSize(instances.Count, encoder.EncodeService(instances).Length, instances.Sum(MemoryEstimate.ForInstance)));
        }

        _unmeasured = 0;
    }
}
