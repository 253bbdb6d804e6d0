using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>Enforces the limits on a peer's imported catalog. A change that adds nothing is accepted even above a limit.</summary>
internal sealed class ImportSizes(PeeringLimits limits)
{
    private readonly Dictionary<PeerResourceKey, (int Instances, int Bytes)> _services = [];
    private long _instances;
    private long _bytes;

    /// <summary>The bytes accepted since the catalog was measured; null if the sizes are unknown.</summary>
    private long? _unmeasured;

    /// <summary>
    /// Measures the catalog if necessary. Services share their nodes, so one service can enlarge the others; measuring again after a
    /// quarter of the limit bounds that error.
    /// </summary>
    public void Refresh(ClusterState imported)
    {
        if (_unmeasured < limits.MaxImportSize / 4) return;
        _services.Clear();
        (_instances, _bytes) = (0, 0);
        var encoder = new ExportEncoder();
        foreach (ServiceTags service in imported.Services(watches: null).Value)
        {
            IReadOnlyList<CheckServiceNode> instances = imported.CheckServiceNodes(service.Service, watches: null).Value;
            Set(PeerResourceKey.ForService(service.Service), instances.Count, encoder.EncodeService(instances).Length);
        }

        _unmeasured = 0;
    }

    /// <summary>Forgets the sizes, because a round has not been applied completely.</summary>
    public void Invalidate() => _unmeasured = null;

    /// <summary>Returns the limit that a new version of a service would exceed, or null.</summary>
    public string? Check(PeerResourceKey key, int instances, int bytes)
    {
        (int Instances, int Bytes) old = _services.GetValueOrDefault(key);
        if (instances > 0 && old.Instances == 0 && _services.Count >= limits.MaxServices) return limits.DescribeServices();
        if (instances > old.Instances && _instances - old.Instances + instances > limits.MaxInstances) return limits.DescribeInstances();
        return bytes > old.Bytes && _bytes - old.Bytes + bytes > limits.MaxImportSize ? limits.DescribeImportSize() : null;
    }

    public void Set(PeerResourceKey key, int instances, int bytes)
    {
        if (_services.Remove(key, out (int Instances, int Bytes) old))
            (_instances, _bytes) = (_instances - old.Instances, _bytes - old.Bytes);
        if (instances == 0) return;
        _services[key] = (instances, bytes);
        (_instances, _bytes, _unmeasured) = (_instances + instances, _bytes + bytes, _unmeasured + bytes);
    }

    public void Retain(ListedServices listed)
    {
        foreach (PeerResourceKey key in _services.Keys.Where(listed.Removes).ToList()) Set(key, instances: 0, bytes: 0);
    }
}
