using System.Globalization;
using System.Net;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The flags of <c>bench</c>. The properties are meaningful once <see cref="Validate"/> has succeeded.</summary>
internal sealed class BenchFlags(FlagSet flags)
{
    private const int ConnectionsMax = 10_000, WatchersMax = 100_000, RateMax = 10_000_000, FirstRampRate = 1000;
    private const int OnDemandMax = 4096, OnDemandValueBytesMax = 256 << 20;
    private const long Second = 1_000_000_000, DurationMax = 1000 * 3600 * Second;
    private const string Workloads = "get, put, path, health, dns, lock, mixed, watch or clients";

    private readonly Flag<string> _work = flags.String("work", $"The workload: {Workloads}.", "get");
    private readonly Flag<string> _path =
        flags.String("path", "The API path to read with -work=path, such as /v1/health/service/web?passing.");
    private readonly Flag<long> _connections = flags.Int(
        "connections", "Number of connections, each with one request in flight, or of watchers or simulated clients. "
        + "Without this flag, a run with a rate opens more connections on demand.", 64);
    private readonly Flag<long> _duration = flags.Duration("duration", "Duration of the benchmark, or of each step of -ramp.", 10 * Second);
    private readonly Flag<long> _grace = flags.Duration(
        "grace", "How long responses still count after the end. Overdue requests are still sent during its first quarter.", 2 * Second);
    private readonly Flag<long> _rate = flags.Int("rate", "Total requests per second across all connections; 0 is unlimited. "
        + $"The default is {MixedWorkload.OrdinaryRate} for -work=mixed, {FirstRampRate} with -ramp, and otherwise 0.");
    private readonly Flag<long> _valueSize = flags.Int("value-size", "Size of each value in bytes.", 512);
    private readonly Flag<List<string>> _processes =
        flags.Strings("pid", "Process `id` of a local server whose CPU time and memory to report. May be repeated.");
    private readonly Flag<string> _format = flags.String("format", "Output format {pretty|json}.", "pretty");
    private readonly Flag<string> _chart = flags.String("chart", "Also write an SVG latency chart to this `file`.");
    private readonly Flag<string> _baseline =
        flags.String("baseline", "Compares the results with an earlier report in this `file`, which -format=json has printed.");
    private readonly Flag<List<string>> _sources = flags.Strings(
        "source-addr", "Connects from this local IP `address`, or from those of a range such as 127.0.1.0/24. May be repeated.");
    private readonly Flag<string> _prefix = flags.String("prefix", "Writes the test keys under this `folder` instead of at the top level.");
    private readonly Flag<string> _dnsAddress =
        flags.String("dns-addr", "The `address` for -work=dns, as IP:PORT. The default is the agent's DNS address.");
    private readonly Flag<string> _joinToken = flags.String(
        "join-token-file", "Gets the certificate for -work=clients with the client token in this `file`. Creates no host token.");

    private readonly Flag<bool> _ramp = flags.Bool(
        "ramp", "Doubles -rate, or -connections for watch and clients, until a step has errors, an election or a high p99. "
        + "If the first step fails, halves the load until a step holds. Up to three further steps bisect the last one.");
    private readonly Flag<long> _rampMax = flags.Int("ramp-max", "The highest rate, or number of watchers or clients, that -ramp tries.");
    private readonly Flag<long> _maxP99 =
        flags.Duration("max-p99", "Fails a run or step whose p99 is higher. The default is 1s with -ramp, and otherwise no limit.");
    private readonly Flag<bool> _ignoreHistory =
        flags.Bool("ignore-history", "Runs although a history rule covers the test keys. Other keys can lose their previous versions.");
    private readonly Flag<bool> _cleanup = flags.Bool("cleanup", "Measures nothing, and removes what killed runs have left under -prefix.");

    private IPAddress[] _sourceAddresses = [];

    public string Work => _work.Value;

    public string Path => _path.Value;

    public int Connections => (int)_connections.Value;

    /// <summary>Whether <see cref="Connections"/> is only the number that a step starts with.</summary>
    public bool ConnectsOnDemand => !IsFanOut && !_connections.IsSet && FirstLoad > 0;

    /// <summary>The most connections of a workload of requests. Each connection that writes keys has its own copy of a value.</summary>
    public int RequestConnectionsMax =>
        ConnectsOnDemand ? Math.Min(OnDemandMax, OnDemandValueBytesMax / Math.Max(1, ValueSize)) : Connections;

    /// <summary>The most connections of the run; null for a ramp of watchers or clients that has no maximum.</summary>
    public long? ConnectionsNeeded => !IsFanOut ? RequestConnectionsMax : IsRamp && !_rampMax.IsSet ? null : LastLoad;

    public IPAddress[] Sources => _sourceAddresses;

    public TimeSpan Duration => GoDuration.ToTimeSpan(_duration.Value);

    public TimeSpan Grace => GoDuration.ToTimeSpan(_grace.Value);

    public int ValueSize => (int)_valueSize.Value;

    public bool IsJson => _format.Value == "json";

    public string Chart => _chart.Value;

    public string Baseline => _baseline.Value;

    /// <summary>Empty, or a folder with a trailing slash.</summary>
    public string Prefix => _prefix.Value.Trim('/') is { Length: > 0 } folder ? folder + "/" : "";

    public IPEndPoint? DnsAddress => IPEndPoint.TryParse(_dnsAddress.Value, out IPEndPoint? address) && address.Port > 0 ? address : null;

    public string JoinTokenFile => _joinToken.Value;

    public bool IsRamp => _ramp.Value;

    /// <summary>False for a single run of <c>-work=path</c>, which may address any HTTP server.</summary>
    public bool NeedsAgent => IsRamp || Work != "path";

    public bool IgnoresHistory => _ignoreHistory.Value;

    public bool IsCleanup => _cleanup.Value;

    /// <summary>In nanoseconds.</summary>
    public long MaxP99 => _maxP99.IsSet ? _maxP99.Value : IsRamp ? Second : long.MaxValue;

    /// <summary>The load of the first step: the number of watchers or clients, or else the rate.</summary>
    public long FirstLoad => IsFanOut ? _connections.Value : _rate.IsSet ? _rate.Value
        : Work == "mixed" ? MixedWorkload.OrdinaryRate : IsRamp ? FirstRampRate : 0;

    public long LastLoad => !IsRamp ? FirstLoad : _rampMax.IsSet ? _rampMax.Value : LoadMax;

    /// <summary>Non-numeric values become -1.</summary>
    public long[] ProcessIds => [.. Processes.Split(',', StringSplitOptions.RemoveEmptyEntries)
        .Select(static text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id) ? id : -1).Distinct()];

    private bool IsFanOut => Work is "watch" or "clients";

    private int LoadMax => IsFanOut ? WatchersMax : RateMax;

    private string Processes => string.Join(',', _processes.Value);

    /// <summary>Lists the flags that affect the results, with their effective values.</summary>
    public IEnumerable<KeyValuePair<string, string>> ListSettings()
    {
        yield return new(_work.Name, Work);
        if (Path.Length > 0) yield return new(_path.Name, LogUrl.Redact(Path));
        if (!ConnectsOnDemand) yield return new(_connections.Name, $"{Connections}");
        if (!IsFanOut) yield return new(_rate.Name, $"{FirstLoad}");
        yield return new(_duration.Name, GoDuration.Format(Duration));
        yield return new(_grace.Name, GoDuration.Format(Grace));
        if (Work is "get" or "put" or "mixed" or "watch") yield return new(_valueSize.Name, $"{ValueSize}");
        if (IsRamp) yield return new(_ramp.Name, "true");
        if (_rampMax.IsSet) yield return new(_rampMax.Name, $"{LastLoad}");
        if (MaxP99 < long.MaxValue) yield return new(_maxP99.Name, GoDuration.Format(MaxP99));
        if (_dnsAddress.IsSet) yield return new(_dnsAddress.Name, _dnsAddress.Value);
        if (_sources.IsSet) yield return new(_sources.Name, string.Join(',', _sources.Value));
    }

    /// <returns>The error, or null.</returns>
    public string? Validate()
    {
        if (!Workloads.Split([", ", " or "], StringSplitOptions.None).Contains(Work)) return $"Unknown workload: {Work} ({Workloads})";
        if (Work == "path" != Path.StartsWith("/v1/", StringComparison.Ordinal))
            return "-path and -work=path must be used together, and the path must start with /v1/";
        if (Path.AsSpan().ContainsAnyExceptInRange('!', '~')) return "-path must be URL-encoded";
        if (_format.Value is not ("pretty" or "json")) return $"Unknown format: {_format.Value}";
        if (ProcessIds.Contains(-1)) return $"-pid must be a comma-separated list of process IDs, not {GoText.Quote(Processes)}";
        if (Prefix.Split('/').SkipLast(1).Any(static part => part is "" or "." or ".."))
            return "-prefix must not contain \"//\", or a folder named \".\" or \"..\"";
        if (_dnsAddress.IsSet && (Work != "dns" || DnsAddress is null)) return "-dns-addr needs -work=dns, and must be IP:PORT";
        if (_joinToken.IsSet && Work != "clients") return "-join-token-file needs -work=clients";
        if (IsFanOut && _rate.Value != 0) return $"-work={Work} has no rate; set its load with -connections";
        if (_rampMax.IsSet && !IsRamp) return "-ramp-max needs -ramp";
        if (_sources.IsSet && Work == "dns") return "-source-addr has no use with -work=dns, which opens no connections";
        return SourceAddresses.Parse(_sources.Value, out _sourceAddresses)
            ?? CheckDuration(_duration) ?? CheckDuration(_grace) ?? CheckDuration(_maxP99)
            ?? CheckRange(_connections, 1, IsFanOut ? WatchersMax : ConnectionsMax) ?? CheckRange(_rate, IsRamp ? 1 : 0, RateMax)
            ?? CheckRange(_valueSize, 0, 512 * 1024) ?? CheckRange(_rampMax, FirstLoad, LoadMax);
    }

    private static string? CheckDuration(Flag<long> flag) => !flag.IsSet ? null
        : flag.Value <= 0 ? $"-{flag.Name} must be positive" : flag.Value > DurationMax ? $"-{flag.Name} must be at most 1000h" : null;

    private static string? CheckRange(Flag<long> flag, long min, long max) =>
        !flag.IsSet || (flag.Value >= min && flag.Value <= max) ? null : $"-{flag.Name} must be from {min} to {max}, not {flag.Value}";
}
