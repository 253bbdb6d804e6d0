using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>The built-in proxy's configuration: the proxied service, the public listener and the upstreams.</summary>
/// <param name="Service">The name of the proxied service.</param>
/// <param name="Inbound">The public listener, or null if it is disabled.</param>
internal sealed record ProxyPlan(string Service, ProxyInbound? Inbound, IReadOnlyList<UpstreamPlan> Upstreams)
{
    private static readonly TimeSpan s_localConnect = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_handshake = TimeSpan.FromSeconds(10);

    /// <summary>Parses a service registration returned by the agent. Returns null if the service is not a Connect proxy.</summary>
    public static ProxyPlan? From(JsonElement registration)
    {
        if (registration.Text("Kind") != "connect-proxy") return null;
        JsonElement proxy = registration.Field("Proxy");
        JsonElement config = proxy.Field("Config");
        int port = (int)registration.Number("Port");
        var inbound = new ProxyInbound(
            new ProxyAddress(registration.Text("Address"), port),
            new ProxyAddress(proxy.Text("LocalServiceAddress"), (int)proxy.Number("LocalServicePort")))
        {
            ConnectTimeout = Milliseconds(config, "local_connect_timeout_ms", s_localConnect),
            HandshakeTimeout = Milliseconds(config, "handshake_timeout_ms", s_handshake),
        };
        return new ProxyPlan(
            proxy.Text("DestinationServiceName"), port == 0 ? null : inbound, [.. proxy.Items("Upstreams").Select(GetUpstream)]);
    }

    private static UpstreamPlan GetUpstream(JsonElement upstream) => new(
        upstream.Text("DestinationName"),
        upstream.Text("DestinationType") == "prepared_query",
        upstream.Text("Datacenter"),
        new ProxyAddress(upstream.Text("LocalBindAddress"), (int)upstream.Number("LocalBindPort")))
    {
        Peer = upstream.Text("DestinationPeer"),
        SocketPath = upstream.Text("LocalBindSocketPath"),
        ConnectTimeout = Milliseconds(upstream.Field("Config"), "connect_timeout_ms", s_handshake),
    };

    private static TimeSpan Milliseconds(JsonElement config, string name, TimeSpan otherwise) =>
        config.Field(name).Real() is > 0 and var milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : otherwise;
}

/// <summary>The configuration of the public listener.</summary>
/// <param name="Bind">The address that other services connect to.</param>
/// <param name="Target">The address of the local service.</param>
internal sealed record ProxyInbound(ProxyAddress Bind, ProxyAddress Target)
{
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);
}

/// <summary>The configuration of one upstream.</summary>
/// <param name="Name">The name of the destination service or prepared query.</param>
/// <param name="Datacenter">The destination datacenter, or empty for the agent's datacenter.</param>
/// <param name="Bind">The address that the local service connects to.</param>
internal sealed record UpstreamPlan(string Name, bool IsQuery, string Datacenter, ProxyAddress Bind)
{
    /// <summary>The cluster peer of the destination; empty for a local service.</summary>
    public string Peer { get; init; } = "";

    public string SocketPath { get; init; } = "";

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public override string ToString() =>
        $"{(SocketPath.Length > 0 ? SocketPath : Bind)}->{(IsQuery ? "prepared_query" : "service")}:default/{Name}"
        + (Peer.Length > 0 ? $"?peer={Peer}" : "");
}

/// <param name="Host">An IP address, or empty for the default.</param>
internal readonly record struct ProxyAddress(string Host, int Port)
{
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
