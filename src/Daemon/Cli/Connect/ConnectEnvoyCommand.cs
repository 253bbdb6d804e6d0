using System.Net;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;
using Consul.Fast.Daemon.Cli.Connect.Proxy;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Envoy.Bootstrap;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect envoy</c>: generates the bootstrap of a sidecar or gateway, and prints it or runs Envoy with it.</summary>
internal sealed class ConnectEnvoyCommand : ClientCommand
{
    private readonly GatewayFlags _gateway;
    private readonly PrometheusFlags _prometheus;
    private readonly ProxyLookupFlags _lookup;
    private readonly Flag<string> _proxyId;
    private readonly Flag<string> _sidecarFor;
    private readonly Flag<bool> _bootstrap;
    private readonly Flag<string> _binary;
    private readonly Flag<string> _version;
    private readonly Flag<string> _adminBind;
    private readonly Flag<string> _adminAccessLog;
    private readonly Flag<string> _grpcAddress;
    private readonly Flag<string> _grpcCaFile;
    private readonly Flag<string> _grpcCaPath;
    private readonly Flag<bool> _noCentralConfig;
    private readonly Flag<bool> _omitDeprecatedTags;
    private readonly Flag<bool> _logsInputs;
    private readonly Flag<string> _readyAddress;
    private readonly Flag<long> _readyPort;

    public ConnectEnvoyCommand()
        : base(ClientFlagSets.Namespace)
    {
        _gateway = new GatewayFlags(Flags);
        _prometheus = new PrometheusFlags(Flags);
        _lookup = new ProxyLookupFlags(Flags);
        _proxyId = Flags.String("proxy-id", "The proxy's service ID on the local agent. Overrides CONNECT_PROXY_ID.");
        _sidecarFor = Flags.String(
            "sidecar-for", "ID of the local service to proxy. It must have exactly one registered proxy. Overrides CONNECT_SIDECAR_FOR.");
        _bootstrap = Flags.Bool("bootstrap", "Print the bootstrap, which contains the ACL token, instead of running Envoy.");
        _binary = Flags.String("envoy-binary", "The Envoy executable to run. By default, PATH is searched for envoy.");
        _version = Flags.String("envoy-version", "Envoy's version. By default, the binary is asked, and -bootstrap prints a configuration "
            + "that suits every version.");
        _adminBind = Flags.String(
            "admin-bind", "Address of Envoy's admin API, which reveals the token and the certificates' keys.", "localhost:19000");
        _adminAccessLog = Flags.String("admin-access-log-path", "Path of the admin API's access log.", BootstrapSettings.NoAccessLog);
        _grpcAddress = Flags.String("grpc-addr", "The agent's gRPC address: host:port, with an optional http:// or https://, or "
            + "unix://path. Overrides CONSUL_GRPC_ADDR. The default is the agent's gRPC port on localhost.");
        _grpcCaFile = Flags.String("grpc-ca-file", "CA file for the gRPC port, if it differs from -ca-file. Overrides CONSUL_GRPC_CACERT.");
        _grpcCaPath = Flags.String("grpc-ca-path", "Directory of CA certificates for the gRPC port. Overrides CONSUL_GRPC_CAPATH.");
        _noCentralConfig = Flags.Bool("no-central-config", "Ignore the bootstrap settings in the proxy's configuration.");
        _omitDeprecatedTags = Flags.Bool("omit-deprecated-tags", "Omit the metric tags that consul.destination.* replaced.");
        _logsInputs = Flags.Bool("enable-config-gen-logging", "Log the inputs of the bootstrap to standard error.");
        _readyAddress = Flags.String("envoy-ready-bind-address", "Serve /ready on this IP address. Requires -envoy-ready-bind-port.");
        _readyPort = Flags.Int("envoy-ready-bind-port", "The port for -envoy-ready-bind-address.");
        Flags.Bool("ignore-envoy-compatibility", "Accepted for compatibility. This command does not check Envoy's version.");
    }

    public override string Name => "connect envoy";

    public override string Synopsis => "Starts Envoy as a sidecar or gateway";

    protected override StrayArguments StrayArguments => _bootstrap.Value ? StrayArguments.Warn : StrayArguments.None;

    protected override string Usage => """
        Usage: consul-fast connect envoy [options] [-- envoy options]

          Generates Envoy's bootstrap configuration for a sidecar or a gateway, and
          runs Envoy with it. The agent needs a gRPC port, and the token requires
          service:write on the service or gateway.

          Run the sidecar proxy registered for the service instance "web":

              $ consul-fast connect envoy -sidecar-for web

          Register and run a mesh gateway:

              $ consul-fast connect envoy -gateway mesh -register -address 10.0.0.5:8443
        """;

    private string Binary => _binary.Value.Length > 0 ? _binary.Value : "envoy";

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        try
        {
            ValidateFlags(context);
            _gateway.Validate();
            _lookup.Validate(GetFlagOrVariable(_proxyId, "CONNECT_PROXY_ID", context));
            (string id, string cluster) = await SelectProxyAsync(client, context);
            if (_gateway.Registers) await _gateway.RegisterAsync(client, id);
            if (_gateway.Registers && !_bootstrap.Value) context.Out.WriteLine($"Registered service: {_gateway.Service}");
            BootstrapSettings settings = await ReadSettingsAsync(client, id, cluster, context);
            if (_logsInputs.Value) context.Error.WriteLine(Describe(settings));
            string json = EnvoyBootstrap.Generate(settings, warning => context.Error.WriteLine($"Warning: {warning}"));
            byte[] bootstrap = Encoding.UTF8.GetBytes(json + "\n\n");
            if (!_bootstrap.Value) return await EnvoyProcess.ExecAsync(Binary, arguments, bootstrap);
            await context.RawOut.WriteAsync(bootstrap, context.Cancellation);
            return ExitCode.Success;
        }
        catch (Exception ex) when (ex is CommandException or ResourceException)
        {
            return context.Fail(ex.Message);
        }
    }

    private void ValidateFlags(CommandContext context)
    {
        if (_version.IsSet && !Version.TryParse(_version.Value, out _))
            context.Error.WriteLine("Warning: -envoy-version is not a number such as 1.36.4, so Envoy's version counts as unknown.");
        if (_readyAddress.Value.Length > 0 != (_readyPort.Value != 0))
            context.Error.WriteLine("Warning: -envoy-ready-bind-address and -envoy-ready-bind-port are ignored unless both are set.");
        else if (_readyPort.Value is < 0 or > ushort.MaxValue)
            throw new CommandException($"-envoy-ready-bind-port must be between 1 and {ushort.MaxValue}");
        else if (_readyPort.Value != 0 && !IPAddress.TryParse(_readyAddress.Value, out _))
            throw new CommandException("-envoy-ready-bind-address must be an IP address");
    }

    /// <summary>Returns the proxy's ID, and the node's cluster name for a registration that names no destination service.</summary>
    private async Task<(string Id, string Cluster)> SelectProxyAsync(ConsulClient client, CommandContext context)
    {
        string id = GetFlagOrVariable(_proxyId, "CONNECT_PROXY_ID", context);
        if (id.Length > 0) return (id, _gateway.Kind.Length > 0 ? _gateway.Service : id);
        if (GetFlagOrVariable(_sidecarFor, "CONNECT_SIDECAR_FOR", context) is { Length: > 0 } instance)
        {
            (id, string? error) = await ProxyPlans.FindSidecarAsync(client, instance);
            return error is null ? (id, instance) : throw new CommandException(error);
        }

        if (_gateway.Kind.Length == 0)
            throw new CommandException("No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required");
        return _gateway.Registers ? (_gateway.Service, _gateway.Service) : await _gateway.FindAsync(client);
    }

    private async Task<BootstrapSettings> ReadSettingsAsync(ConsulClient client, string id, string cluster, CommandContext context)
    {
        (string, string) ca =
            (GetFlagOrVariable(_grpcCaFile, "CONSUL_GRPC_CACERT", context), GetFlagOrVariable(_grpcCaPath, "CONSUL_GRPC_CAPATH", context));
        var settings = new BootstrapSettings
        {
            ProxyId = id,
            Cluster = cluster,
            Token = client.Token,
            Agent = await EnvoyAddresses.FindAgentAsync(client, GetFlagOrVariable(_grpcAddress, "CONSUL_GRPC_ADDR", context), ca, context),
            Admin = await EnvoyAddresses.ResolveAsync(_adminBind.Value, "admin bind", context.Cancellation),
            AdminAccessLog = _adminAccessLog.Value.Length > 0 ? _adminAccessLog.Value : BootstrapSettings.NoAccessLog,
            Ready = _readyAddress.Value.Length > 0 && _readyPort.Value != 0 ? new ServiceAddress(_readyAddress.Value, _readyPort.Value)
                : _gateway.Kind == ServiceKinds.IngressGateway ? _gateway.CheckAddress : null,
            KnownEnvoyVersion = _version.IsSet ? _version.Value : _bootstrap.Value ? null : await EnvoyProcess.ReadVersionAsync(Binary),
            OmitDeprecatedTags = _omitDeprecatedTags.Value,
            NodeName = _lookup.Node,
            HasPartitionTags = context.Environment(EnvironmentSource.Variable("api-version")) == ApiVersion.V121.Name,
            Variables = context.Environment,
        };
        (JsonElement service, string datacenter) = await _lookup.ReadAsync(client, id, "failed fetch proxy config from local agent");
        return AddRegistration(_prometheus.AddTo(settings) with { Datacenter = datacenter }, service);
    }

    /// <summary>Omits the token and the values of the configuration, which may be secret.</summary>
    private static string Describe(BootstrapSettings settings)
    {
        (ServiceAddress agent, string socket, string? ca) = settings.Agent;
        IEnumerable<string> keys = settings.Config?.Pairs.Select(static pair => pair.Key) ?? [];
        return $"[DEBUG] generating the Envoy bootstrap: proxy={settings.ProxyId} service={settings.Service} "
            + $"datacenter={settings.Datacenter} xds={(socket.Length > 0 ? socket : $"{agent.Address}:{agent.Port}")} "
            + $"tls={(ca is null ? "off" : "on")} config_keys={string.Join(',', keys)}";
    }

    private BootstrapSettings AddRegistration(BootstrapSettings settings, JsonElement service)
    {
        if (!ServiceKinds.IsProxy(service.Text("Kind"))) throw new CommandException("service is not a Connect proxy or gateway");
        string destination = service.Field("Proxy").Text("DestinationServiceName");
        JsonElement config = service.Field("Proxy").Field("Config"), logs = service.Field("Proxy").Field("AccessLogs");
        return settings with
        {
            Cluster = destination.Length > 0 ? destination : settings.Cluster,
            Service = destination.Length > 0 ? destination : service.Text("Service"),
            Config = config.ValueKind == JsonValueKind.Object && !_noCentralConfig.Value ? JsonFreeMap.Read(config) : null,
            AccessLogs = logs.ValueKind == JsonValueKind.Object && !_noCentralConfig.Value
                ? RecordInput.ServiceProxy(new JsonFields(service.Field("Proxy"), "Proxy")).AccessLogs : null,
        };
    }
}
