using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Http.Endpoints.DebugConfigJson;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// The service and check definitions from the configuration files, as shown in <c>DebugConfig</c>. Every field is included, even if unset.
/// </summary>
[DebugGroups(typeof(ServiceDefinition))]
internal static partial class DebugConfigDefinitions
{
    /// <param name="check">A standalone check, outside any service definition.</param>
    /// <param name="outputMaxSize">The default output limit, used if the check sets none.</param>
    public static DebugGroup Check(CheckType check, int outputMaxSize) => new(
    [
        .. CheckType(Effective(check, outputMaxSize)).Settings
            .Where(static member => member.Name is not ("CheckID" or "ProxyGRPC" or "ProxyHTTP")),
        ("EnterpriseMeta", Group()), ("ID", check.CheckId), ("ServiceID", check.ServiceId), ("Token", Hidden),
    ]);

    /// <param name="service">A service or a sidecar service.</param>
    /// <param name="outputMaxSize">The default output limit, used for checks that set none.</param>
    public static DebugGroup Service(ServiceDefinition service, int outputMaxSize) =>
        ServiceDefinition(Effective(service, outputMaxSize));

    private static DebugGroup ServiceDefinition(ServiceDefinition service) => new(
    [
        .. ServiceDefinitionFields(service).Settings
            .Where(member => (member.Name, service) is not (("Locality", { Locality: null }) or ("Ports", { Ports: null }))),
        ("EnterpriseMeta", Group()),
    ]);

    /// <summary>Hides everything that a check passes to its target, because a token that only scrapes metrics can read this.</summary>
    private static DebugGroup CheckType(CheckType check) => CheckTypeFields(check with
    {
        H2PingUseTls = check.H2PingUseTls ?? check.H2Ping.Length > 0,
        Header = Secrets.RedactHeaders(check.Header, Hidden),
        Body = check.Body.Length > 0 ? Hidden : "",
        ScriptArgs = Secrets.RedactArgs(check.ScriptArgs ?? []),
        Http = Secrets.RedactUrl(check.Http, isMalformed: !ProbeUrl.TryParse(check.Http, out _, out _)),
        H2Ping = Secrets.RedactUrl(check.H2Ping),
        Grpc = Secrets.RedactUrl(check.Grpc),
        Tcp = Secrets.RedactUrl(check.Tcp),
        Udp = Secrets.RedactUrl(check.Udp),
    });

    private static ServiceDefinition Effective(ServiceDefinition service, int outputMaxSize) => service with
    {
        Token = Hidden,
        Weights = service.Weights ?? Storage.Records.ServiceWeights.Default,
        Proxy = service.Proxy is { } proxy ? ServiceConversion.WithDestinationTypes(proxy) : null,
        Check = new CheckType(),
        Checks = [.. service.AllChecks.Select(check => Effective(check, outputMaxSize))],
        Connect = service.Connect is { SidecarService: { } sidecar } connect
            ? connect with { SidecarService = Effective(sidecar, outputMaxSize) } : service.Connect,
    };

    private static CheckType Effective(CheckType check, int outputMaxSize) =>
        check.OutputMaxSize > 0 ? check : check with { OutputMaxSize = outputMaxSize };
}
