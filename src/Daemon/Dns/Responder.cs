using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Outages;
using Consul.Fast.Daemon.Dns.Recursion;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns;

/// <summary>
/// Responds to DNS messages from any transport. Cached responses are served synchronously without allocating; other lookups may complete
/// asynchronously. Thread safe.
/// </summary>
internal sealed class Responder
{
    /// <summary>The maximum size of a UDP response for clients that advertise no payload size.</summary>
    public const int PlainBytesMax = 512;

    /// <summary>The maximum UDP payload over IPv4.</summary>
    public const int DatagramBytesMax = 65_507;

    /// <summary>The maximum size of a TCP response, the same as in Consul.</summary>
    public const int StreamBytesMax = 65_523;

    /// <summary>The maximum number of answer records for clients without EDNS.</summary>
    private const int PlainResponsesMax = 8;

    private readonly QueryResolver _finder;
    private readonly OutageFallback? _fallback;
    private readonly Recursors _recursors;
    private readonly Func<bool, ulong> _version;
    private readonly TimeProvider _time;
    private readonly DnsResponseCache _store = new();
    private readonly IMetricSeries _zoneTimes;
    private readonly IMetricSeries _reverseTimes;
    private readonly ILogger _logger;
    private volatile DnsSettings _settings;

    /// <param name="version">
    /// Returns the version of the local state store if it can serve the read, or 0 if the read must be forwarded. The argument specifies
    /// whether a stale read is allowed.
    /// </param>
    public Responder(
        AgentConfig config, CatalogReader catalog, Func<bool, ulong> version, TimeProvider time, IMetrics metrics, ILogger logger)
    {
        _settings = new DnsSettings(config);
        _recursors = new Recursors(logger);
        _recursors.Use(config.Dns.Recursors);
        _finder = new QueryResolver(new ZoneSearch(catalog, _recursors, logger));
        _fallback = catalog.Fallback;
        _version = version;
        _time = time;
        var node = new MetricLabel("node", config.Node.Name);
        _zoneTimes = metrics.Series(MetricKind.Sample, "dns.domain_query", node);
        _reverseTimes = metrics.Series(MetricKind.Sample, "dns.ptr_query", node);
        _logger = logger;
    }

    public IEnumerable<StatGroup> GetStats() => _fallback?.GetStats() ?? [];

    /// <summary>Applies the reloadable settings.</summary>
    public void Reload(AgentConfig config)
    {
        _recursors.Use(config.Dns.Recursors);
        _settings = new DnsSettings(config, _settings);
    }

    /// <summary>Writes the response to a message if it is available synchronously.</summary>
    /// <param name="writer">A writer owned by the caller.</param>
    /// <param name="later">Set if the lookup is still pending; pass it to <see cref="FinishAsync"/>.</param>
    /// <returns>The response length in bytes; 0 if there is no response or it does not fit in <paramref name="target"/>.</returns>
    public int TryRespond(in DnsRequest request, ReadOnlySpan<byte> message, ReplyWriter writer, Span<byte> target, out PendingQuery? later)
    {
        later = null;
        long start = Stopwatch.GetTimestamp();
        QueryStatus status = DnsQuery.TryRead(message, out DnsQuery query);
        if (status == QueryStatus.Dropped) return 0;
        if (status != QueryStatus.Valid) return ReplyWriter.WriteError(message, status, target);
        if (query.Edns.Version != 0) return ReplyWriter.WriteBadVersion(query, target);
        DnsSettings settings = _settings;
        Span<byte> question = stackalloc byte[DnsName.BytesMax + 3];
        question = question[..WriteKey(query, question)];
        ulong version = _version(settings.Config.AllowStale);
        long now = _time.GetTickCount();
        // The cached responses belong to the agent's DNS token.
        DnsResponseCache.Entry? known = request.Token is "" ? _store.Find(question, settings) : null;
        EncodedResponse? response = known?.Response;
        if (version == 0 || known?.IsValid(version, now) != true)
        {
            PendingQuery pending = PendingQuery.Rent(request, settings, start);
            response = StartLookup(pending, known?.Key ?? question.ToArray(), query, version, known);
            if (response is null)
            {
                later = pending;
                return 0;
            }

            pending.Return();
        }

        int length = writer.Write(response!, query, GetOptions(query, settings, request.IsStream), target);
        Served(query, request, writer.Last, start);
        return length;
    }

    /// <summary>Waits for a pending lookup and builds the response.</summary>
    /// <param name="message">The message that was passed to <c>TryRespond</c>.</param>
    /// <returns>The response, which is valid until the query is returned; empty if it cannot be sent.</returns>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ReadOnlyMemory<byte>> FinishAsync(PendingQuery pending, ReadOnlyMemory<byte> message, ReplyWriter writer)
    {
        EncodedResponse? response = await pending.Result;
        if (response is null)
        {
            byte[] relayed = await _recursors.ForwardAsync(message, pending.Request.IsStream, pending.Settings.Config, pending.Stop.Token);
            if (relayed.Length > 0) return relayed;
        }

        return Write(pending, response ?? QueryResolver.s_serverFailure, message.Span, writer);
    }

    private ReadOnlyMemory<byte> Write(PendingQuery pending, EncodedResponse response, ReadOnlySpan<byte> message, ReplyWriter writer)
    {
        DnsQuery.TryRead(message, out DnsQuery query);
        using IMemoryOwner<byte> target = PinnedBlockPool.Large.Rent();
        int length = writer.Write(response, query, GetOptions(query, pending.Settings, pending.Request.IsStream), target.Memory.Span);
        Served(query, pending.Request, writer.Last, pending.Start);
        return pending.Copy(target.Memory.Span[..length]);
    }

    /// <summary>
    /// Starts a lookup. Returns the result if it completes synchronously; otherwise returns null and continues in the background.
    /// </summary>
    /// <param name="known">The entry that was cached for an earlier state, or null.</param>
    private EncodedResponse? StartLookup(PendingQuery pending, byte[] key, in DnsQuery query, ulong version, DnsResponseCache.Entry? known)
    {
        var lookup = new DnsLookup(pending.Settings, known?.Name ?? key[..query.NameLength], query.Type)
        {
            Client = GetClient(query, pending.Request),
            Token = pending.Request.Token,
            HasEdns = query.Edns.IsThere,
            Cancellation = pending.Stop.Token,
            ParsedName = known?.ParsedName,
            Known = known?.Response,
            KnownRows = known?.Rows,
        };
        ValueTask<EncodedResponse?> finding = FindAsync(lookup, key, version);
        if (!finding.IsCompletedSuccessfully)
        {
            pending.Result = finding;
            return null;
        }

        return finding.Result;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<EncodedResponse?> FindAsync(DnsLookup lookup, byte[] key, ulong version)
    {
        long now = _time.GetTickCount();
        EncodedResponse? response = await _finder.FindAsync(lookup);
        if (lookup.UsesLastResult && response?.Code == ResponseCode.NoError) _fallback?.NoteServed();
        if (response is not null && lookup is { IsStorable: true, Token: "" } && (lookup.IsLocal || lookup.Rows is not null))
            _store.Keep(key, lookup, response, lookup.IsLocal ? version : 0, now);
        return response;
    }

    private static IPAddress GetClient(in DnsQuery query, in DnsRequest request)
    {
        if (!query.Edns.HasSubnet) return request.Client.ToIPAddress();
        Span<byte> address = stackalloc byte[PeerAddress.AddressBytesMax];
        return new IPAddress(address[..query.Edns.WriteSubnet(address)]);
    }

    /// <summary>Writes the cache key: the lowercase name, the type, and whether the client supports EDNS.</summary>
    private static int WriteKey(in DnsQuery query, Span<byte> key)
    {
        int length = query.NameLength;
        DnsName.ToLower(query.Name, key);
        BinaryPrimitives.WriteUInt16BigEndian(key[length..], (ushort)query.Type);
        key[length + 2] = query.Edns.IsThere ? (byte)1 : (byte)0;
        return length + 3;
    }

    private ResponseOptions GetOptions(in DnsQuery query, DnsSettings settings, bool isStream)
    {
        bool isPlain = !isStream && query.Edns.PayloadSize <= PlainBytesMax;
        int bytes = isStream ? StreamBytesMax : isPlain ? PlainBytesMax : Math.Min((int)query.Edns.PayloadSize, DatagramBytesMax);
        return new ResponseOptions(
            bytes,
            isPlain ? Math.Min(PlainResponsesMax, settings.Config.UdpAnswerLimit) : int.MaxValue,
            settings.IsRecursive,
            !settings.Config.DisableCompression,
            settings.Config.EnableTruncate,
            (uint)_time.GetUtcNow().ToUnixTimeSeconds());
    }

    private void Served(in DnsQuery query, in DnsRequest request, (int Retained, int Total) answers, long start)
    {
        double elapsed = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        (query.Type == RecordType.Ptr ? _reverseTimes : _zoneTimes).Record(elapsed);
        if (!_logger.IsEnabled(LogLevel.Debug)) return;
        string name = DnsName.Format(query.Name), network = request.IsStream ? "tcp" : "udp";
        if (answers.Retained < answers.Total) DnsLog.Trimmed(_logger, network, name, $"{answers.Retained}/{answers.Total}");
        DnsLog.Served(_logger, name, query.Type.ToString().ToUpperInvariant(), $"{elapsed:0.###}ms", request.Client.ToString(), network);
    }
}
