using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Connect.Proxy;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Net.Names;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary><c>consul connect proxy</c>: runs the built-in proxy, which connects a mesh-unaware application to the service mesh.</summary>
internal sealed class ConnectProxyCommand : ClientCommand
{
    private readonly Flag<string> _proxyId;
    private readonly Flag<string> _sidecarFor;
    private readonly Flag<string> _service;
    private readonly Flag<string> _serviceAddress;
    private readonly Flag<string> _listen;
    private readonly Flag<SortedDictionary<string, UpstreamPlan>> _upstreams;
    private readonly Flag<bool> _register;
    private readonly Flag<string> _registerId;
    private readonly Flag<string> _logLevel;
    private readonly Flag<bool> _logJson;

    public ConnectProxyCommand()
        : base(ClientFlagSets.Server)
    {
        _proxyId = Flags.String("proxy-id", "The proxy's service ID on the local agent. Overrides CONNECT_PROXY_ID.");
        _sidecarFor = Flags.String(
            "sidecar-for", "ID of the local service to proxy. It must have exactly one registered proxy. Overrides CONNECT_SIDECAR_FOR.");
        _service = Flags.String("service", "The name of the service to represent when the proxy is configured by flags.");
        _serviceAddress = Flags.String("service-addr", "Address of the local service, such as 127.0.0.1:8080. Required with -listen.");
        _listen = Flags.String("listen", "Address to listen on for inbound connections, such as :8443. Disabled by default.");
        _upstreams = Flags.Add(new Flag<SortedDictionary<string, UpstreamPlan>>(
            "upstream",
            "An upstream service and its local listener: name:port, name:address:port, or name.query:port. May be repeated.",
            new(StringComparer.Ordinal), "value", "", UpstreamFlag.Parse, shared: false));
        _register = Flags.Bool("register", "Register the proxy with the agent while it runs. Requires -service and -listen.");
        _registerId = Flags.String("register-id", "Suffix of the registered ID, to distinguish multiple proxies for a service.");
        _logLevel = Flags.String("log-level", "Minimum log level: TRACE, DEBUG, INFO, WARN or ERR.", "INFO");
        _logJson = Flags.Bool("log-json", "Writes each log line as a JSON object.");
    }

    public override string Name => "connect proxy";

    public override string Synopsis => "Starts the built-in mesh proxy";

    protected override string Usage => """
        Usage: consul-fast connect proxy [options]

          Runs the built-in proxy until interrupted. The proxy accepts inbound mesh
          connections, makes outbound connections to upstreams, or both, so that the
          application does not have to handle certificates. Its token requires
          service:write on the service.

          Run the sidecar proxy registered for the service instance "web":

              $ consul-fast connect proxy -sidecar-for web

          Proxy "web", with upstream "db" on local port 9191 and a public listener on
          port 8443:

              $ consul-fast connect proxy -service web -upstream db:9191 \
                  -listen :8443 -service-addr 127.0.0.1:8080
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) return context.Fail("Should have no non-flag arguments.");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(context.Cancellation);
        client.Interrupted = interrupts.Token;
        context.Out.WriteLine("==> Consul Connect proxy starting...");
        AgentLogging logging;
        try
        {
            logging = AgentLogging.Create(new LoggingConfig { Level = _logLevel.Value, Json = _logJson.Value }, context.RawOut);
        }
        catch (ConfigException ex)
        {
            return context.Fail("==> " + ex.Message);
        }

        await using (logging)
        {
            ILogger logger = logging.CreateLogger("proxy");
            (IAsyncEnumerable<ProxyPlan>? plans, string error) = await PrepareAsync(client, logger, context);
            if (plans is null) return context.Fail($"==> Error preparing configuration: {error}");
            ProxyRegistration? registration = null;
            if (_register.Value && !TryRegister(client, logger, out registration, out error))
                return context.Fail($"==> Failed initializing registration: {error}");
            logging.Start("\n==> Log data will now stream in as it occurs:\n\n");
            Task registered = registration?.RunAsync(interrupts.Token) ?? Task.CompletedTask;
            string? failure = await new BuiltInProxy(client, logger).RunAsync(plans, interrupts.Token);
            if (failure is not null) return context.Fail($"==> Failed running proxy: {failure}");
            await registered;
        }

        context.Out.WriteLine("==> Consul Connect proxy shutdown");
        return ExitCode.Success;
    }

    private async Task<(IAsyncEnumerable<ProxyPlan>? Plans, string Error)> PrepareAsync(
        ConsulClient client, ILogger logger, CommandContext context)
    {
        string proxyId = GetFlagOrVariable(_proxyId, "CONNECT_PROXY_ID", context);
        string instance = GetFlagOrVariable(_sidecarFor, "CONNECT_SIDECAR_FOR", context);
        if (proxyId.Length == 0 && instance.Length == 0) return PrepareByFlags(context);
        bool isSidecar = proxyId.Length == 0;
        if (isSidecar)
        {
            (proxyId, string? missing) = await ProxyPlans.FindSidecarAsync(client, instance);
            if (missing is not null) return (null, missing);
        }

        context.Out.WriteLine("    Configuration mode: Agent API");
        if (isSidecar) context.Out.WriteLine($"        Sidecar for ID: {instance}");
        context.Out.WriteLine($"              Proxy ID: {proxyId}");
        return (ProxyPlans.FromAgent(client, proxyId, logger), "");
    }

    private (IAsyncEnumerable<ProxyPlan>? Plans, string Error) PrepareByFlags(CommandContext context)
    {
        if (_service.Value.Length == 0) return (null, "-service or -proxy-id must be specified so that proxy can configure itself.");
        context.Out.WriteLine("    Configuration mode: Flags");
        context.Out.WriteLine($"               Service: {_service.Value}");
        foreach ((string name, UpstreamPlan upstream) in _upstreams.Value)
            context.Out.WriteLine($"              Upstream: {name} => {upstream.Bind}");
        if (_listen.Value.Length == 0)
        {
            context.Out.WriteLine("       Public listener: Disabled");
            return (ProxyPlans.FromFlags(new ProxyPlan(_service.Value, null, [.. _upstreams.Value.Values])), "");
        }

        if (!TryReadAddress(_listen.Value, out ProxyAddress bind, out string error)) return (null, error);
        if (_serviceAddress.Value.Length == 0)
            return (null, "-service-addr must be specified with -listen so the proxy knows the backend service address.");
        if (!TryReadAddress(_serviceAddress.Value, out ProxyAddress target, out error)) return (null, error);
        context.Out.WriteLine($"       Public listener: {bind} => {_serviceAddress.Value}");
        return (ProxyPlans.FromFlags(new ProxyPlan(_service.Value, new ProxyInbound(bind, target), [.. _upstreams.Value.Values])), "");
    }

    private bool TryRegister(ConsulClient client, ILogger logger, out ProxyRegistration? registration, out string error)
    {
        registration = null;
        error = "-register may only be specified with -service and -listen";
        if (_service.Value.Length == 0 || _listen.Value.Length == 0) return false;
        if (!TryReadAddress(_listen.Value, out ProxyAddress bind, out error)) return false;
        registration = new ProxyRegistration(client, _service.Value, _registerId.Value, bind, logger);
        return true;
    }

    private static bool TryReadAddress(string text, out ProxyAddress address, out string error)
    {
        string? problem = HostPort.Divide(text, out string host, out string port);
        if (problem is null && !ushort.TryParse(port, out _)) problem = "invalid port";
        address = problem is null ? new ProxyAddress(host, int.Parse(port)) : default;
        error = problem is null ? "" : $"address {text}: {problem}";
        return problem is null;
    }
}
