using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Wire;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Recursion;

/// <summary>
/// Forwards queries for names outside the Consul domain to the recursors, trying each in turn until one succeeds. Thread safe.
/// </summary>
internal sealed class Recursors(ILogger logger)
{
    private readonly LoopDetector _loops = new();
    private volatile Recursor[] _servers = [];

    /// <summary>Applies a new recursor list, preserving the state of the recursors that remain.</summary>
    public void Use(IReadOnlyList<string> addresses)
    {
        Recursor[] known = _servers;
        Recursor[] servers =
            [.. addresses.Select(address => Array.Find(known, each => each.ToString() == address) ?? new Recursor(address))];
        if (known.Length == 0 && servers.Length > 0) DnsLog.RecursorEnabled(logger);
        if (known.Length > 0 && servers.Length == 0) DnsLog.RecursorDisabled(logger);
        _servers = servers;
    }

    /// <summary>Forwards a query unchanged, over the transport on which it arrived.</summary>
    /// <returns>The unmodified response; empty if all recursors failed.</returns>
    public async ValueTask<byte[]> ForwardAsync(
        ReadOnlyMemory<byte> message, bool isStream, DnsConfig config, CancellationToken cancellation)
    {
        if (!_loops.TryEnter(message.Span, out int key))
        {
            if (DnsLog.ShouldLog(logger, LogLevel.Error)) DnsLog.RecursorLoop(logger, GetText(message));
            return [];
        }

        try
        {
            return await QueryEachAsync(message, isStream, config, cancellation);
        }
        finally
        {
            _loops.Exit(key);
        }
    }

    /// <summary>Resolves a host name to its CNAME records and its address records of one type.</summary>
    /// <param name="type">A or AAAA.</param>
    public async Task<IEnumerable<ResourceRecord>> FindAddressesAsync(
        byte[] name, RecordType type, DnsConfig config, CancellationToken cancellation)
    {
        byte[] message = DnsQuery.Make((ushort)Random.Shared.Next(ushort.MaxValue + 1), name, type);
        byte[] response = await QueryEachAsync(message, isStream: false, config, cancellation);
        return (ReplyReader.TryReadAddresses(response) ?? []).Where(record => record.Type == type || record.Type == RecordType.Cname);
    }

    /// <returns>The first response that is not a failure; empty if there is none.</returns>
    private async ValueTask<byte[]> QueryEachAsync(
        ReadOnlyMemory<byte> message, bool isStream, DnsConfig config, CancellationToken cancellation)
    {
        foreach (Recursor server in InOrder(config))
        {
            byte[] response = await QueryAsync(server, message, isStream, config.RecursorTimeout, cancellation);
            if (response.Length == 0) continue;
            ResponseCode code = DnsHeader.Code(DnsHeader.Flags(response));
            if (code is ResponseCode.NoError or ResponseCode.NameError) return response;
            if (logger.IsEnabled(LogLevel.Debug)) DnsLog.RecursorRefused(logger, GetText(message), server.ToString(), code.ToString());
        }

        if (!cancellation.IsCancellationRequested && DnsLog.ShouldLog(logger, LogLevel.Error))
            DnsLog.AllRecursorsFailed(logger, GetText(message));
        return [];
    }

    /// <summary>
    /// Returns the recursors in the configured order. Recently unresponsive recursors come last, unless one is due for a probe.
    /// </summary>
    private IEnumerable<Recursor> InOrder(DnsConfig config)
    {
        Recursor[] servers = _servers;
        if (config.RecursorStrategy == RecursorStrategy.Random)
        {
            servers = [.. servers];
            Random.Shared.Shuffle(servers);
        }

        if (servers.Length < 2) return servers;
        long now = Environment.TickCount64;
        ILookup<bool, Recursor> byBackoff =
            servers.ToLookup(server => server.IsBackingOff(now) || !server.TryProbe(now, config.RecursorTimeout));
        return byBackoff[false].Concat(byBackoff[true]);
    }

    /// <returns>The response; empty on failure.</returns>
    private async ValueTask<byte[]> QueryAsync(
        Recursor server, ReadOnlyMemory<byte> message, bool isStream, TimeSpan timeout, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested) return [];
        string error;
        try
        {
            IPEndPoint address = await server.FindAsync(cancellation);
            byte[] response = isStream
                ? await RecursorExchange.StreamAsync(address, message, timeout, cancellation)
                : await RecursorExchange.DatagramAsync(address, message, timeout, cancellation);
            server.RecordSuccess();
            return response;
        }
        catch (OperationCanceledException)
        {
            // Cancellation by the caller does not count as a recursor failure.
            if (cancellation.IsCancellationRequested) return [];
            error = "i/o timeout";
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            error = e.Message;
        }

        server.NoteSilence(Environment.TickCount64);
        if (DnsLog.ShouldLog(logger, LogLevel.Error)) DnsLog.RecursorFailed(logger, server.ToString(), error);
        return [];
    }

    private static string GetText(ReadOnlyMemory<byte> message) =>
        DnsQuery.TryRead(message.Span, out DnsQuery query) == QueryStatus.Valid ? $"{DnsName.Format(query.Name)} {query.Type}" : "";
}
