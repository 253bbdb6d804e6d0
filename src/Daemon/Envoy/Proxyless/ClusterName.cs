using System.Globalization;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>
/// The name of a cluster and of its assignment: <c>listener|target</c>, or <c>listener|target|generation</c>. The name says everything
/// about the resource, so a reconnecting client can request its resources in any order.
/// </summary>
/// <param name="TargetId">Empty if the listener has no targets.</param>
/// <param name="Generation">All generations have the same content. A route moves to the next one to make clients drop endpoints.</param>
internal readonly record struct ClusterName(string Listener, string TargetId, uint Generation = 0)
{
    public const char Separator = '|';

    public static ClusterName Parse(string name)
    {
        if (name.Split(Separator, 2) is not [string listener, string rest]) return new ClusterName(name, "");
        int last = rest.LastIndexOf(Separator);
        return last >= 0 && uint.TryParse(rest.AsSpan(last + 1), NumberStyles.None, CultureInfo.InvariantCulture, out uint generation)
            ? new ClusterName(listener, rest[..last], generation) : new ClusterName(listener, rest);
    }

    public override string ToString() => Generation == 0
        ? $"{Listener}{Separator}{TargetId}"
        : string.Create(CultureInfo.InvariantCulture, $"{Listener}{Separator}{TargetId}{Separator}{Generation}");
}
