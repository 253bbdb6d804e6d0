using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Envoy.Bootstrap;

namespace Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;

/// <summary>The flags of <c>connect envoy</c> that configure the listener on <c>envoy_prometheus_bind_addr</c>.</summary>
internal sealed class PrometheusFlags(FlagSet flags)
{
    private readonly Flag<string> _backendPort =
        flags.String("prometheus-backend-port", "Serve envoy_prometheus_bind_addr from this port instead of the admin API.");

    private readonly Flag<string> _scrapePath =
        flags.String("prometheus-scrape-path", "The path to serve on envoy_prometheus_bind_addr.", "/metrics");

    private readonly Flag<string> _caFile =
        flags.String("prometheus-ca-file", "CA file that verifies the certificates of Prometheus clients, if they present one.");

    private readonly Flag<string> _caPath =
        flags.String("prometheus-ca-path", "Directory of CA certificates, instead of -prometheus-ca-file.");

    private readonly Flag<string> _certFile =
        flags.String("prometheus-cert-file", "Serve envoy_prometheus_bind_addr over TLS with this certificate. Requires a key and a CA.");

    private readonly Flag<string> _keyFile = flags.String("prometheus-key-file", "The private key of -prometheus-cert-file.");

    /// <exception cref="CommandException">The TLS flags are incomplete, or the CA directory cannot be read.</exception>
    public BootstrapSettings AddTo(BootstrapSettings settings) =>
        settings with { PrometheusBackendPort = _backendPort.Value, PrometheusScrapePath = _scrapePath.Value, PrometheusTls = ReadTls() };

    private MetricsTls? ReadTls() => (_certFile.Value, _keyFile.Value, _caFile.Value + _caPath.Value) switch
    {
        ("", "", "") => null,
        ("", _, _) or (_, "", _) or (_, _, "") => throw new CommandException(
            "Prometheus TLS requires -prometheus-cert-file, -prometheus-key-file, and -prometheus-ca-file or -prometheus-ca-path"),
        _ => new MetricsTls(
            _certFile.Value, _keyFile.Value, _caFile.Value,
            _caFile.Value.Length > 0 ? "" : EnvoyAddresses.ReadCertificates(("", _caPath.Value), "Prometheus")),
    };
}
