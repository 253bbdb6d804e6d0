using System.Globalization;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views.Core;

/// <summary>The instances of a service at one index, ordered by node and id. Never changes.</summary>
internal sealed class ServiceState(ulong index, CheckServiceNode[] instances)
{
    public ulong Index => index;

    /// <summary>As answers carry it.</summary>
    public string IndexText { get; } = Math.Max(index, 1).ToString(CultureInfo.InvariantCulture);

    public IReadOnlyList<CheckServiceNode> Instances => instances;

    /// <summary>Creates a state from instances in any order.</summary>
    public static ServiceState Create(ulong index, IReadOnlyList<CheckServiceNode> instances) =>
        new(index, [.. instances.OrderBy(InstanceKey.Of)]);

    /// <summary>The next state.</summary>
    /// <param name="changes">Each instance once, in order. Null for one that is gone.</param>
    public ServiceState With(ulong next, IReadOnlyCollection<KeyValuePair<InstanceKey, CheckServiceNode?>> changes)
    {
        var merged = new List<CheckServiceNode>(instances.Length + changes.Count);
        int kept = 0;
        foreach ((InstanceKey key, CheckServiceNode? instance) in changes)
        {
            while (kept < instances.Length && InstanceKey.Of(instances[kept]).CompareTo(key) < 0) merged.Add(instances[kept++]);
            if (kept < instances.Length && InstanceKey.Of(instances[kept]).CompareTo(key) == 0) kept++;
            if (instance is not null) merged.Add(instance);
        }

        merged.AddRange(instances.AsSpan(kept));
        return new ServiceState(next, [.. merged]);
    }
}

/// <summary>What tells one instance of a service from another. The catalog compares both names without case.</summary>
internal readonly record struct InstanceKey(string Node, string Id) : IComparable<InstanceKey>
{
    public static InstanceKey Of(CheckServiceNode instance) => new(instance.Node.Name, instance.Service.Id);

    public int CompareTo(InstanceKey other) => string.Compare(Node, other.Node, StringComparison.OrdinalIgnoreCase) is not 0 and var byNode
        ? byNode : string.Compare(Id, other.Id, StringComparison.OrdinalIgnoreCase);
}
