using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>Diffs two lists of a service's instances. Relies on unchanged rows being the same object in both lists.</summary>
internal static class InstanceChanges
{
    /// <summary>
    /// Returns the events for the differences. Deregistrations come first, because an instance may reappear under a differently cased name.
    /// </summary>
    public static List<SubscriptionEvent> Between(
        IReadOnlyList<CheckServiceNode> before, IReadOnlyList<CheckServiceNode> now, ulong index)
    {
        var events = new List<SubscriptionEvent>();
        int start = 0;
        int common = Math.Min(before.Count, now.Count);
        for (; start < common && IsSameInstance(before[start], now[start]); start++)
            if (HasChanged(before[start], now[start])) events.Add(SubscriptionEvent.Register(index, now[start]));
        if (start == before.Count && start == now.Count) return events;
        var left = new Dictionary<(string Node, string Service), CheckServiceNode>();
        for (int i = start; i < before.Count; i++) left.Add(GetKey(before[i]), before[i]);
        var registered = new List<SubscriptionEvent>();
        for (int i = start; i < now.Count; i++)
        {
            if (!left.Remove(GetKey(now[i]), out CheckServiceNode? earlier) || HasChanged(earlier, now[i]))
                registered.Add(SubscriptionEvent.Register(index, now[i]));
        }

        events.InsertRange(0, left.Values.Select(departed => SubscriptionEvent.Deregister(index, departed.Node.Name, departed.Service)));
        events.AddRange(registered);
        return events;
    }

    private static (string Node, string Service) GetKey(CheckServiceNode instance) => (instance.Node.Name, instance.Service.Id);

    private static bool IsSameInstance(CheckServiceNode left, CheckServiceNode right) => GetKey(left) == GetKey(right);

    private static bool HasChanged(CheckServiceNode before, CheckServiceNode now) => !before.HasSameRows(now);
}
