using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>The configured statsd, statsite and DogStatsD sinks.</summary>
internal sealed class MetricSinks : IAsyncDisposable
{
    private readonly List<StatsdSink> _sinks = [];
    private readonly ILogger _logger;

    /// <exception cref="ConfigException">An address is not <c>host:port</c>.</exception>
    public MetricSinks(TelemetryConfig config, string hostName, ILogger logger)
    {
        _logger = logger;
        // Validate all addresses before creating any sink.
        (string Host, int Port)? statsd = Parse(config.StatsdAddress), statsite = Parse(config.StatsiteAddress),
            dogstatsd = Parse(config.DogstatsdAddress);
        Add("statsd", statsd, tcp: false, StatsdLine.Plain);
        Add("statsite", statsite, tcp: true, StatsdLine.Plain);
        Add("dogstatsd", dogstatsd, tcp: false, series => StatsdLine.Tagged(series, hostName, config.DogstatsdTags));
    }

    public IReadOnlyList<StatsdSink> All => _sinks;

    /// <exception cref="ConfigException">An address is not <c>host:port</c>.</exception>
    public static void CheckAddresses(TelemetryConfig config)
    {
        foreach (string address in (string[])[config.StatsdAddress, config.StatsiteAddress, config.DogstatsdAddress]) _ = Parse(address);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_sinks.Select(static sink => sink.DisposeAsync().AsTask()));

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
