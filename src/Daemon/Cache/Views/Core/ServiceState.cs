using System.Globalization;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views.Core;

/// <summary>The instances of a service at one index, ordered by node and service ID. Immutable.</summary>
internal sealed class ServiceState(ulong index, CheckServiceNode[] instances)
{
    public ulong Index => index;

    /// <summary>The index, formatted for responses.</summary>
    public string IndexText { get; } = Math.Max(index, 1).ToString(CultureInfo.InvariantCulture);

    public IReadOnlyList<CheckServiceNode> Instances => instances;

    /// <summary>Creates a state from instances in any order. A denied query has the index 0, which becomes 1.</summary>
    public static ServiceState Create(ulong index, IReadOnlyList<CheckServiceNode> instances) =>
        new(Math.Max(index, 1), [.. instances.OrderBy(InstanceKey.Create)]);

    /// <summary>Returns a new state with the changes applied.</summary>
    /// <param name="changes">Sorted, with one entry per instance. A null value removes the instance.</param>
    public ServiceState With(ulong next, IReadOnlyCollection<KeyValuePair<InstanceKey, CheckServiceNode?>> changes)
    {
        var merged = new List<CheckServiceNode>(instances.Length + changes.Count);
        int retained = 0;
        foreach ((InstanceKey key, CheckServiceNode? instance) in changes)
        {
            while (retained < instances.Length && InstanceKey.Create(instances[retained]).CompareTo(key) < 0)
                merged.Add(instances[retained++]);
            if (retained < instances.Length && InstanceKey.Create(instances[retained]).CompareTo(key) == 0) retained++;
            if (instance is not null) merged.Add(instance);
        }

        merged.AddRange(instances.AsSpan(retained));
        return new ServiceState(next, [.. merged]);
    }
}

/// <summary>Identifies a service instance. The catalog compares both names case-insensitively.</summary>
internal readonly record struct InstanceKey(string Node, string Id) : IComparable<InstanceKey>
{
    public static InstanceKey Create(CheckServiceNode instance) => new(instance.Node.Name, instance.Service.Id);

    public int CompareTo(InstanceKey other) => string.Compare(Node, other.Node, StringComparison.OrdinalIgnoreCase) is not 0 and var byNode
        ? byNode : string.Compare(Id, other.Id, StringComparison.OrdinalIgnoreCase);
}
