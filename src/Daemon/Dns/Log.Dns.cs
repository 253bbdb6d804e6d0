using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns;

/// <summary>DNS log messages. Event IDs 5900 to 5939.</summary>
internal static partial class DnsLog
{
    /// <summary>Limits logging, so that a flood of queries cannot fill the disk.</summary>
    private const int LinesPerSecond = 10;

    private static long s_second;
    private static int s_lines;

    /// <summary>Returns whether a per-query message may be logged under the rate limit.</summary>
    public static bool ShouldLog(ILogger logger, LogLevel level)
    {
        if (!logger.IsEnabled(level)) return false;
        long second = Environment.TickCount64 / 1000;
        if (Interlocked.Exchange(ref s_second, second) != second) Volatile.Write(ref s_lines, 0);
        return Interlocked.Increment(ref s_lines) <= LinesPerSecond;
    }

    [LoggerMessage(5900, LogLevel.Information, "Started DNS server: address={Address} network={Network}")]
    public static partial void Started(ILogger logger, IPEndPoint address, string network);

    [LoggerMessage(5901, LogLevel.Debug,
        "request served from client: name={Name} type={Type} latency={Latency} client={Client} client_network={Network}",
        SkipEnabledCheck = true)]
    public static partial void Served(ILogger logger, string name, string type, string latency, string client, string network);

    [LoggerMessage(5902, LogLevel.Warning, "QName invalid: qname={Name}")]
    public static partial void InvalidName(ILogger logger, string name);

    [LoggerMessage(5903, LogLevel.Debug, "DNS response too large, truncated: protocol={Protocol} question={Question} records={Records}",
        SkipEnabledCheck = true)]
    public static partial void Trimmed(ILogger logger, string protocol, string question, string records);

    [LoggerMessage(5904, LogLevel.Warning, "Query results too stale, re-requesting")]
    public static partial void TooStale(ILogger logger);

    [LoggerMessage(5905, LogLevel.Warning, "Unable to get list of servers: error={Error}")]
    public static partial void NoServers(ILogger logger, string error);

    [LoggerMessage(5906, LogLevel.Warning, "Skipping invalid node for NS records: node={Node}")]
    public static partial void InvalidServer(ILogger logger, string node);

    [LoggerMessage(5907, LogLevel.Error, "Infinite recursion detected for name, won't perform any CNAME resolution.: name={Name}")]
    public static partial void EndlessAlias(ILogger logger, string name);

    [LoggerMessage(5908, LogLevel.Warning, "Failed to parse TTL for prepared query , ignoring: ttl={Ttl} prepared_query={Query}")]
    public static partial void InvalidTtl(ILogger logger, string ttl, string query);

    [LoggerMessage(5909, LogLevel.Warning, "failed to resolve a name in the Consul domain: name={Name} error={Error}")]
    public static partial void ReadFailed(ILogger logger, string name, string error);

    [LoggerMessage(5910, LogLevel.Debug, "recursor enabled")]
    public static partial void RecursorEnabled(ILogger logger);

    [LoggerMessage(5911, LogLevel.Debug, "recursor disabled")]
    public static partial void RecursorDisabled(ILogger logger);

    [LoggerMessage(5912, LogLevel.Debug, "recurse failed for question: question={Question} recursor={Recursor} rcode={Code}")]
    public static partial void RecursorRefused(ILogger logger, string question, string recursor, string code);

    [LoggerMessage(5913, LogLevel.Error, "recurse failed: recursor={Recursor} error={Error}")]
    public static partial void RecursorFailed(ILogger logger, string recursor, string error);

    [LoggerMessage(5914, LogLevel.Error, "all resolvers failed for question from client: question={Question}")]
    public static partial void AllRecursorsFailed(ILogger logger, string question);

    [LoggerMessage(5915, LogLevel.Warning,
        "DNS query queue is full, dropping oldest queries: address={Address} dropped={Dropped}")]
    public static partial void Shedding(ILogger logger, IPEndPoint address, long dropped);

    [LoggerMessage(5916, LogLevel.Error, "DNS query failed: client={Client}")]
    public static partial void Broken(ILogger logger, Exception ex, string client);

    [LoggerMessage(5917, LogLevel.Error,
        "a recursor sends queries back to this agent; remove it from recursors: question={Question}")]
    public static partial void RecursorLoop(ILogger logger, string question);
}
