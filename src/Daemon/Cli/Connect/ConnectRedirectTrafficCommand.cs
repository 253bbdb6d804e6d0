using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Connect.Redirect;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Envoy.Bootstrap;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect redirect-traffic</c>: installs the firewall rules of a transparent proxy.</summary>
internal sealed class ConnectRedirectTrafficCommand : ClientCommand
{
    private const string ErrorPrefix = "==> ";

    private readonly ProxyLookupFlags _lookup;
    private readonly Flag<string> _proxyUser;
    private readonly Flag<string> _proxyId;
    private readonly Flag<long> _inboundPort;
    private readonly Flag<long> _outboundPort;
    private readonly Flag<List<string>> _excludedInboundPorts;
    private readonly Flag<List<string>> _excludedOutboundPorts;
    private readonly Flag<List<string>> _excludedOutboundCidrs;
    private readonly Flag<List<string>> _excludedUsers;
    private readonly Flag<string> _networkNamespace;

    public ConnectRedirectTrafficCommand()
        : base(ClientFlagSets.Namespace)
    {
        _lookup = new ProxyLookupFlags(Flags);
        _proxyUser = Flags.String("proxy-uid", "ID of the user that runs the proxy, whose connections are not redirected. Required.");
        _proxyId = Flags.String("proxy-id", "The proxy's service ID. The ports are then read from its registration.");
        _inboundPort = Flags.Int("proxy-inbound-port", "The port of the proxy's public listener. Required without -proxy-id.");
        _outboundPort = Flags.Int("proxy-outbound-port", "The port of the proxy's outbound listener.", OutboundListener.DefaultPort);
        _excludedInboundPorts = Flags.Strings("exclude-inbound-port", "Do not redirect inbound connections to a port. May be repeated.");
        _excludedOutboundPorts = Flags.Strings(
            "exclude-outbound-port", "Do not redirect outbound connections to a port. May be repeated.");
        _excludedOutboundCidrs = Flags.Strings("exclude-outbound-cidr", "Do not redirect connections to this network. May be repeated.");
        _excludedUsers = Flags.Strings("exclude-uid", "Do not redirect the connections of this user. May be repeated.");
        _networkNamespace = Flags.String("netns", "Apply the rules in this network namespace, given as a path such as /run/netns/web.");
    }

    public override string Name => "connect redirect-traffic";

    public override string Synopsis => "Diverts TCP connections to a transparent proxy";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast connect redirect-traffic [options]

          Redirects all inbound and outbound IPv4 TCP connections of a network
          namespace to its transparent proxy. Requires Linux, iptables and root.
          Running the command again replaces the rules.

              $ consul-fast connect redirect-traffic -proxy-id web-proxy -proxy-uid 990
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (CheckFlags() is { } error) return context.Fail(ErrorPrefix + error);
        string failure = "Failed to create configuration to apply traffic redirection rules";
        try
        {
            _lookup.Validate(_proxyId.Value);
            var rules = new RedirectRules(_proxyUser.Value, _inboundPort.Value, _outboundPort.Value)
            {
                ExcludedInboundPorts = _excludedInboundPorts.Value,
                ExcludedOutboundPorts = _excludedOutboundPorts.Value,
                ExcludedOutboundCidrs = _excludedOutboundCidrs.Value,
                ExcludedUsers = _excludedUsers.Value,
            };
            if (_proxyId.Value.Length > 0)
            {
                using ConsulClient? client = Connect(context);
                if (client is null) return ExitCode.Error;
                rules = await AddRegistrationAsync(rules, client, warning => context.Error.WriteLine($"Warning: {warning}"));
            }

            failure = "Error setting up traffic redirection rules";
            if (rules.InboundPort == 0) throw new CommandException("ProxyInboundPort is required to set up traffic redirection");
            if (rules.OutboundPort == 0) rules = rules with { OutboundPort = OutboundListener.DefaultPort };
            await new Iptables(_networkNamespace.Value).ApplyAsync(rules);
        }
        catch (Exception ex) when (ex is CommandException or ResourceException)
        {
            return context.Fail($"{ErrorPrefix}{failure}: {ex.Message}");
        }

        context.Out.WriteLine("    Successfully applied traffic redirection rules");
        return ExitCode.Success;
    }

    private string? CheckFlags()
    {
        if (_proxyUser.Value.Length == 0) return "-proxy-uid is required";
        if (_proxyId.Value.Length == 0) return _inboundPort.Value == 0 ? "either -proxy-id or -proxy-inbound-port are required" : null;
        return _inboundPort.Value == 0 && _outboundPort.Value == OutboundListener.DefaultPort
            ? null : "-proxy-inbound-port or -proxy-outbound-port cannot be provided together with -proxy-id. The registration sets them.";
    }

    /// <summary>Adds the proxy's ports, and excludes its other listeners from the inbound redirection.</summary>
    private async Task<RedirectRules> AddRegistrationAsync(RedirectRules rules, ConsulClient client, Action<string> warn)
    {
        (JsonElement service, _) = await _lookup.ReadAsync(client, _proxyId.Value, "failed to fetch proxy service from Consul Agent");
        if (!ServiceKinds.IsProxy(service.Text("Kind"))) throw new CommandException($"service {_proxyId.Value} is not a proxy service");
        JsonElement proxy = service.Field("Proxy"), expose = proxy.Field("Expose");
        FreeMap? config = proxy.Field("Config").ValueKind == JsonValueKind.Object ? JsonFreeMap.Read(proxy.Field("Config")) : null;
        var bootstrap = new BootstrapConfig(config, warn);
        long[] listeners =
        [
            bootstrap.Address("envoy_prometheus_bind_addr")?.Port ?? 0,
            bootstrap.Address("envoy_stats_bind_addr")?.Port ?? 0,
            .. expose.Items("Paths").Select(static path => (long)path.Number("ListenerPort")),
            .. expose.Flag("Checks") ? await ReadCheckPortsAsync(client, proxy.Text("DestinationServiceName")) : [],
        ];
        long? bindPort = new OpaqueConfig(config, warn, "Proxy.Config").Number("bind_port", ushort.MaxValue);
        return rules with
        {
            InboundPort = bindPort > 0 ? bindPort.Value : (long)service.Number("Port"),
            OutboundPort = (long)proxy.Field("TransparentProxy").Number("OutboundListenerPort"),
            ExcludedInboundPorts = [.. from port in listeners where port > 0 select $"{port}", .. rules.ExcludedInboundPorts],
        };
    }

    private static async Task<long[]> ReadCheckPortsAsync(ConsulClient client, string service)
    {
        Reply reply = await client.GetAsync("/v1/agent/checks");
        return reply.TryRead(SelectPorts, out long[]? ports, out string error)
            ? ports : throw new CommandException($"failed to fetch the exposed checks of {service}: {error}");

        long[] SelectPorts(JsonElement checks) =>
        [
            .. checks.Members().Where(check => check.Value.Text("ServiceName") == service)
                .Select(static check => (long)check.Value.Number("ExposedPort")),
        ];
    }
}
