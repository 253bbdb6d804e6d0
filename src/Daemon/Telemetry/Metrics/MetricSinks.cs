using System.Globalization;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>The configured statsd, statsite and DogStatsD sinks.</summary>
internal sealed class MetricSinks : IAsyncDisposable
{
    private readonly List<StatsdSink> _sinks = [];
    private readonly ILogger _logger;

    /// <exception cref="ConfigException">An address is invalid.</exception>
    public MetricSinks(TelemetryConfig config, string hostName, ILogger logger)
    {
        _logger = logger;
        // Validate all addresses before creating any sink.
        (string Host, int Port)? statsd = Parse(config.StatsdAddress), statsite = Parse(config.StatsiteAddress),
            dogstatsd = ParseDogstatsd(config.DogstatsdAddress);
        Add("statsd", statsd, tcp: false, StatsdLine.Plain);
        Add("statsite", statsite, tcp: true, StatsdLine.Plain);
        Add("dogstatsd", dogstatsd, tcp: false, series => StatsdLine.Tagged(series, hostName, config.DogstatsdTags));
    }

    public IReadOnlyList<StatsdSink> All => _sinks;

    /// <exception cref="ConfigException">An address is invalid.</exception>
    public static void CheckAddresses(TelemetryConfig config)
    {
        _ = Parse(config.StatsdAddress);
        _ = Parse(config.StatsiteAddress);
        _ = ParseDogstatsd(config.DogstatsdAddress);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_sinks.Select(static sink => sink.DisposeAsync().AsTask()));

    private static (string Host, int Port)? ParseDogstatsd(string address)
    {
        if (!address.StartsWith(MetricsServer.UnixScheme, StringComparison.Ordinal)) return Parse(address);
        try
        {
            _ = new UnixDomainSocketEndPoint(address[MetricsServer.UnixScheme.Length..]);
            return (address, 0);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new ConfigException($"failed to initialize telemetry: address {address}: the socket's path is empty or too long");
        }
    }

    private static (string Host, int Port)? Parse(string address)
    {
        if (address.Length == 0) return null;
        int colon = address.LastIndexOf(':');
        return colon >= 0 && ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            ? (colon == 0 ? "127.0.0.1" : address[..colon].Trim('[', ']'), port)
            : throw new ConfigException($"failed to initialize telemetry: address {address}: missing port in address");
    }

    private void Add(string name, (string Host, int Port)? server, bool tcp, Func<MetricSeries, StatsdLine> line)
    {
        if (server is { } known) _sinks.Add(new StatsdSink(name, known.Host, known.Port, tcp, line, _logger));
    }
}
