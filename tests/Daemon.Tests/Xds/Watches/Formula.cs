using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>A source whose value a test sets.</summary>
internal sealed record Input(int Number) : MeshQuery<string>;

/// <summary>A derived value that a test defines.</summary>
internal sealed record Formula(string Name, Func<IMeshSnapshot, string?> Function) : DerivedQuery<string>
{
    public static readonly MeshAgent Agent = new(
        "dc1", "consul.", "", "127.0.0.1", ConnectEnabled: true, IntentionsAllowByDefault: true, SupportsIPv6: false);

    public override string? Compute(IMeshSnapshot snapshot) => Function(snapshot);
}
