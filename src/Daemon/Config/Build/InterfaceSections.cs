using System.Globalization;
using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Builds the HTTP, DNS, UI, limits and telemetry sections of the configuration.</summary>
internal static class InterfaceSections
{
    private const int DnsPort = 53;
    private const string HttpConnectionsKey = "limits.http_max_conns_per_client";
    private const string GrpcConnectionsKey = "limits.grpc_max_conns_per_client";

    /// <summary>The longest timeout that a timer of the runtime accepts is about 49 days.</summary>
    private static readonly TimeSpan s_timeoutMax = TimeSpan.FromDays(49);

    public static HttpConfig Http(ConfigReader reader, AddressConfig addresses) => new()
    {
        AllowWriteFrom = reader.Cidrs("http_config.allow_write_http_from", static errors => $"allow_write_http_from: {errors[0]}"),
        BlockEndpoints = reader.Strings("http_config.block_endpoints"),
        MaxHeaderBytes = reader.Explicit.Int("http_config.max_header_bytes"),
        ReadHeaderTimeout = ReadTimeout(reader, "http_config.read_header_timeout")
            ?? KeyDefaults.Duration("http_config.read_header_timeout"),
        IdleTimeout = ReadTimeout(reader, "http_config.idle_timeout"),
        ResponseHeaders = [.. reader.StringMap("http_config.response_headers")],
        UseCache = reader.Flag("http_config.use_cache"),
        DiscoveryMaxStale = reader.Duration("discovery_max_stale"),
        HoldTimeoutIsConfigured = reader.Explicit.Has("performance.rpc_hold_timeout"),
        DisableUnprintableCharFilter = reader.Flag("disable_http_unprintable_char_filter"),
        UnixSockets = new UnixSocketConfig
        {
            User = reader.Text("unix_sockets.user"),
            Group = reader.Text("unix_sockets.group"),
            Mode = Mode(reader, addresses),
        },
    };

    public static DnsConfig Dns(ConfigReader reader) => new()
    {
        Domain = WithDot(reader.Text("domain")),
        AltDomain = WithDot(reader.Text("alt_domain")),
        Recursors = Recursors(reader),
        RecursorStrategy = Strategy(reader),
        RecursorTimeout = reader.Duration("dns_config.recursor_timeout"),
        AllowStale = reader.Flag("dns_config.allow_stale"),
        MaxStale = reader.Duration("dns_config.max_stale"),
        StaleIfError = reader.Duration("dns_config.stale_if_error"),
        NodeTtl = reader.Duration("dns_config.node_ttl"),
        ServiceTtl = SortedMap<TimeSpan>.Create(reader.StringMap("dns_config.service_ttl").Select(pair => KeyValuePair.Create(
            pair.Key, GoDuration.ToTimeSpan(reader.DurationNs($"dns_config.service_ttl[\"{pair.Key}\"]", pair.Value))))),
        OnlyPassing = reader.Flag("dns_config.only_passing"),
        EnableTruncate = reader.Flag("dns_config.enable_truncate"),
        DisableCompression = reader.Flag("dns_config.disable_compression"),
        EnableAdditionalNodeMetaTxt = reader.Flag("dns_config.enable_additional_node_meta_txt"),
        UdpAnswerLimit = reader.Int("dns_config.udp_answer_limit"),
        ARecordLimit = reader.Int("dns_config.a_record_limit"),
        UseCache = reader.Flag("dns_config.use_cache"),
        CacheMaxAge = reader.Duration("dns_config.cache_max_age"),
        Soa = new SoaConfig
        {
            Refresh = (uint)reader.Long("dns_config.soa.refresh"),
            Retry = (uint)reader.Long("dns_config.soa.retry"),
            Expire = (uint)reader.Long("dns_config.soa.expire"),
            MinTtl = (uint)reader.Long("dns_config.soa.min_ttl"),
        },
    };

    public static LimitConfig Limits(ConfigReader reader, ApiVersion version)
    {
        double rate = reader.Float("cache.entry_fetch_rate");
        if (rate <= 0)
        {
            throw new ConfigException(
                string.Create(CultureInfo.InvariantCulture, $"cache.entry_fetch_rate must be strictly positive, was: {rate}"));
        }

        int burst = reader.Int("cache.entry_fetch_max_burst");
        if (burst <= 0) throw new ConfigException($"cache.entry_fetch_max_burst must be strictly positive, was: {burst}");
        long changeLog = reader.Long("limits.kv_change_log_size");
        if (changeLog is < 0 or > 1 << 30) throw new ConfigException($"limits.kv_change_log_size must be at most 1 GiB, was: {changeLog}");
        TimeSpan maxDelay = reader.Duration("limits.overload_max_delay");
        if (maxDelay <= TimeSpan.Zero) throw new ConfigException("limits.overload_max_delay must be strictly positive");
        return new LimitConfig
        {
            HttpMaxConnectionsPerClient = reader.Int(HttpConnectionsKey),
            HttpMaxConnectionsPerLoopbackClient =
                reader.Has(HttpConnectionsKey) ? 0 : OpenFileLimit.GetDefaultLoopbackConnections(reader.Flag("server")),
            HttpsHandshakeTimeout = reader.Duration("limits.https_handshake_timeout"),
            RpcHandshakeTimeout = reader.Duration("limits.rpc_handshake_timeout"),
            RpcMaxConnectionsPerClient = reader.Int("limits.rpc_max_conns_per_client"),
            GrpcMaxConnectionsPerClient = reader.Has(GrpcConnectionsKey) ? reader.Int(GrpcConnectionsKey) : null,
            RpcClientTimeout = LaterSettings.ReadDuration(reader, "limits.rpc_client_timeout") ?? version.DefaultRpcClientTimeout,
            RpcRate = reader.Float("limits.rpc_rate"),
            RpcMaxBurst = reader.Int("limits.rpc_max_burst"),
            Requests = GetRequestLimits(reader),
            Peering = GetPeeringLimits(reader),
            KvChangeLogSize = changeLog,
            OverloadProtection = reader.Flag("limits.overload_protection"),
            OverloadMaxDelay = maxDelay,
            KvMaxStoreSize = reader.Long(LimitConfig.KvMaxStoreSizeKey),
            KvMaxValueSize = reader.Long("limits.kv_max_value_size"),
            TxnMaxRequestLength = reader.Long("limits.txn_max_req_len"),
            CacheEntryFetchRate = rate,
            CacheEntryFetchMaxBurst = burst,
        };
    }

    private static TimeSpan? ReadTimeout(ConfigReader reader, string key) =>
        LaterSettings.ReadDuration(reader, key) is var timeout && timeout > s_timeoutMax ? s_timeoutMax : timeout;

    private static PeeringLimits GetPeeringLimits(ConfigReader reader)
    {
        return new PeeringLimits
        {
            MaxMessageSize = Read(PeeringLimits.MessageSizeKey, max: 512 << 20),
            MaxServices = Read(PeeringLimits.ServicesKey),
            MaxInstances = Read(PeeringLimits.InstancesKey),
            MaxImportSize = Read(PeeringLimits.ImportSizeKey),
            ImportRate = Read(PeeringLimits.ImportRateKey),
            MaxHeapPercent = Read(PeeringLimits.HeapPercentKey, max: 100),
        };

        int Read(string key, int max = int.MaxValue) => reader.Long(key) is var value && value > 0 && value <= max
            ? (int)value : throw new ConfigException($"{key} must be between 1 and {max}, was: {value}");
    }

    private static RequestLimits? GetRequestLimits(ConfigReader reader)
    {
        const string Block = "limits.request_limits";
        string mode = reader.Text($"{Block}.mode");
        // HashiCorp's Helm chart writes this misspelling.
        if (mode == "enforce") reader.Warnings.Add($"{Block}.mode: \"enforce\" only counts requests; use \"enforcing\" to reject them");
        return mode is "" or "disabled"
            ? null : new RequestLimits(mode == "enforcing", reader.Float($"{Block}.read_rate"), reader.Float($"{Block}.write_rate"));
    }

    public static TelemetryConfig Telemetry(ConfigReader reader, ApiVersion version)
    {
        var allowed = new List<string>();
        var blocked = new List<string>();
        foreach (string rule in reader.Strings("telemetry.prefix_filter"))
        {
            if (rule.Length == 0) reader.Warnings.Add("Cannot have empty filter rule in prefix_filter");
            else if (rule[0] == '+') allowed.Add(rule[1..]);
            else if (rule[0] == '-') blocked.Add(rule[1..]);
            else reader.Warnings.Add($"Filter rule must begin with either '+' or '-': \"{rule}\"");
        }

        return new TelemetryConfig
        {
            MetricsPrefix = reader.Text("telemetry.metrics_prefix"),
            DisableHostname = reader.Flag("telemetry.disable_hostname"),
            AlwaysAddsHostname = version.AlwaysAddsHostnameToGauges,
            EnableHostMetrics = reader.Flag("telemetry.enable_host_metrics"),
            DisableCompat19 = reader.Flag("telemetry.disable_compat_1.9"),
            FilterDefault = reader.Flag("telemetry.filter_default"),
            AllowedPrefixes = allowed,
            BlockedPrefixes = blocked,
            PrometheusRetentionTime = reader.Duration("telemetry.prometheus_retention_time"),
            StatsdAddress = reader.Text("telemetry.statsd_address"),
            StatsiteAddress = reader.Text("telemetry.statsite_address"),
            DogstatsdAddress = reader.Text("telemetry.dogstatsd_addr"),
            DogstatsdTags = reader.Strings("telemetry.dogstatsd_tags"),
        };
    }

    public static UiConfig Ui(ConfigReader reader)
    {
        string path = reader.Text(reader.Choose("ui_config.content_path", "ui_content_path")).Trim('/');
        return new UiConfig
        {
            Enabled = reader.Flag(reader.Choose("ui_config.enabled", "ui")),
            Dir = reader.Text(reader.Choose("ui_config.dir", "ui_dir")),
            ContentPath = path.Length == 0 ? "/" : $"/{path}/",
            Metrics = UiMetricsSection.Read(reader),
            DashboardUrlTemplates = reader.StringMap("ui_config.dashboard_url_templates"),
        };
    }

    /// <summary>An invalid mode is an error only if there is a socket to apply it to.</summary>
    private static UnixFileMode? Mode(ConfigReader reader, AddressConfig addresses)
    {
        string text = reader.Text("unix_sockets.mode");
        if (text.Length == 0) return null;
        int mode = 0;
        foreach (char digit in text)
        {
            if (digit is < '0' or > '7' || mode > 0xfff)
            {
                bool isUsed = addresses.Http.Concat(addresses.Https).Any(static address => address.UnixPath is not null);
                (isUsed ? reader.Errors : reader.Warnings).Add($"unix_sockets.mode: invalid mode: {text}");
                return null;
            }

            mode = (mode * 8) + (digit - '0');
        }

        return (UnixFileMode)(mode & 0xfff);
    }

    private static RecursorStrategy Strategy(ConfigReader reader) => reader.Text("dns_config.recursor_strategy") switch
    {
        "sequential" => RecursorStrategy.Sequential,
        "random" => RecursorStrategy.Random,
        var other => throw new ConfigException($"dns_config.recursor_strategy: invalid strategy: \"{other}\""),
    };

    private static List<string> Recursors(ConfigReader reader)
    {
        var result = new List<string>();
        foreach (string text in reader.Strings("recursors"))
        {
            int errors = reader.Errors.Count;
            string[] words = reader.Expand("recursors", text);
            if (reader.Errors.Count > errors) throw new ConfigException($"Invalid DNS recursor template \"{text}\": {reader.Errors[^1]}");
            foreach (string word in words)
            {
                if (AddressReader.IsUnix(word)) throw new ConfigException($"DNS Recursors cannot be unix sockets: {word}");
                string address = WithDnsPort(word);
                if (!result.Contains(address)) result.Add(address);
            }
        }

        return result;
    }

    private static string WithDnsPort(string word)
    {
        if (AddressReader.TryParseIp(word, out IPAddress? address)) return new IPEndPoint(address, DnsPort).ToString();
        return word.Contains(':', StringComparison.Ordinal) ? word : $"{word}:{DnsPort}";
    }

    private static string WithDot(string domain) => domain.Length == 0 || domain.EndsWith('.') ? domain : domain + ".";
}
