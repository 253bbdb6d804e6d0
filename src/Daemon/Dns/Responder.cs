using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Recursion;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Metrics;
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
    private const int PlainAnswersMax = 8;

    private readonly AnswerFinder _finder;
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
        _finder = new AnswerFinder(new ZoneSearch(catalog, _recursors, logger));
        _version = version;
        _time = time;
        var node = new MetricLabel("node", config.Node.Name);
        _zoneTimes = metrics.Series(MetricKind.Sample, "dns.domain_query", node);
        _reverseTimes = metrics.Series(MetricKind.Sample, "dns.ptr_query", node);
        _logger = logger;
    }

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
    public int TryAnswer(in DnsRequest request, ReadOnlySpan<byte> message, ReplyWriter writer, Span<byte> target, out Search? later)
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
        bool isKnown = _store.TryFind(question, version, settings, now, out StoredAnswer? answer, out object? rows) && version != 0;
        if (!isKnown)
        {
            var search = new Search(request, settings, start);
            answer = Look(search, question.ToArray(), query, version, answer, rows);
            if (answer is null)
            {
                later = search;
                return 0;
            }
        }

        int length = writer.Write(answer!, query, FormOf(query, settings, request.IsStream), target);
        Served(query, request, writer.Last, start);
        return length;
    }

    /// <summary>Waits for a pending lookup and builds the response. Holds no buffer while waiting.</summary>
    /// <param name="message">The message that was passed to <c>TryAnswer</c>.</param>
    /// <returns>The response; empty if it cannot be sent.</returns>
    public async ValueTask<byte[]> FinishAsync(Search search, ReadOnlyMemory<byte> message, ReplyWriter writer)
    {
        StoredAnswer? answer = await search.Answer;
        if (answer is null)
        {
            byte[] relayed = await _recursors.ForwardAsync(message, search.Request.IsStream, search.Settings.Config, search.Stop.Token);
            if (relayed.Length > 0) return relayed;
        }

        return Write(search, answer ?? AnswerFinder.NobodyKnows, message.Span, writer);
    }

    private byte[] Write(Search search, StoredAnswer answer, ReadOnlySpan<byte> message, ReplyWriter writer)
    {
        DnsQuery.TryRead(message, out DnsQuery query);
        using IMemoryOwner<byte> target = PinnedBlockPool.Large.Rent();
        int length = writer.Write(answer, query, FormOf(query, search.Settings, search.Request.IsStream), target.Memory.Span);
        Served(query, search.Request, writer.Last, search.Start);
        return target.Memory.Span[..length].ToArray();
    }

    /// <summary>
    /// Starts a lookup. Returns the result if it completes synchronously; otherwise returns null and continues in the background.
    /// </summary>
    /// <param name="old">The response cached for an earlier state, which was built from <c>rows</c>.</param>
    private StoredAnswer? Look(Search search, byte[] key, in DnsQuery query, ulong version, StoredAnswer? old, object? rows)
    {
        var inquiry = new Inquiry(search.Settings, key[..query.NameLength], query.Type)
        {
            Client = ClientOf(query, search.Request),
            HasEdns = query.Edns.IsThere,
            Cancellation = search.Stop.Token,
            Known = old,
            KnownRows = rows,
        };
        ValueTask<StoredAnswer?> finding = FindAsync(inquiry, key, version);
        if (!finding.IsCompletedSuccessfully)
        {
            search.Answer = finding.AsTask();
            return null;
        }

        return finding.Result;
    }

    private async ValueTask<StoredAnswer?> FindAsync(Inquiry inquiry, byte[] key, ulong version)
    {
        long now = _time.GetTickCount();
        StoredAnswer? answer = await _finder.FindAsync(inquiry);
        if (answer is not null && inquiry.IsStorable && (inquiry.IsLocal || inquiry.Rows is not null))
            _store.Keep(key, inquiry.IsLocal ? version : 0, inquiry.Settings, now, answer, inquiry.Rows);
        return answer;
    }

    private static IPAddress ClientOf(in DnsQuery query, in DnsRequest request)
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

    private AnswerForm FormOf(in DnsQuery query, DnsSettings settings, bool isStream)
    {
        bool isPlain = !isStream && query.Edns.PayloadSize <= PlainBytesMax;
        int bytes = isStream ? StreamBytesMax : isPlain ? PlainBytesMax : Math.Min((int)query.Edns.PayloadSize, DatagramBytesMax);
        return new AnswerForm(
            bytes,
            isPlain ? Math.Min(PlainAnswersMax, settings.Config.UdpAnswerLimit) : int.MaxValue,
            settings.IsRecursive,
            !settings.Config.DisableCompression,
            settings.Config.EnableTruncate,
            (uint)_time.GetUtcNow().ToUnixTimeSeconds());
    }

    private void Served(in DnsQuery query, in DnsRequest request, (int Kept, int Total) answers, long start)
    {
        double elapsed = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        (query.Type == RecordType.Ptr ? _reverseTimes : _zoneTimes).Record(elapsed);
        if (!_logger.IsEnabled(LogLevel.Debug)) return;
        string name = DnsName.Format(query.Name), network = request.IsStream ? "tcp" : "udp";
        if (answers.Kept < answers.Total) DnsLog.Trimmed(_logger, network, name, $"{answers.Kept}/{answers.Total}");
        DnsLog.Served(_logger, name, query.Type.ToString().ToUpperInvariant(), $"{elapsed:0.###}ms", request.Client.ToString(), network);
    }
}
