using System.Diagnostics;
using System.Net;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The HTTP connections of a workload.</summary>
internal sealed class HttpChannels(BenchTarget target, AbandonedWrites abandoned) : IDisposable
{
    /// <summary>The connections that are opened between two checks of the capacity: as many as exist, within these bounds.</summary>
    private const int BatchMin = 64, BatchMax = 256;

    private readonly List<HttpChannel> _all = [];

    public IReadOnlyList<HttpChannel> All => _all;

    /// <summary>Opens connections until there are that many. After an error, those of the earlier batches remain.</summary>
    /// <exception cref="IOException">A connection failed, or other programs on this host could no longer connect.</exception>
    public async Task GrowAsync(int count, CancellationToken cancellation)
    {
        while (_all.Count < count)
        {
            int first = _all.Count;
            HttpChannel[] added = [.. Enumerable.Range(first, Math.Min(Math.Clamp(first, BatchMin, BatchMax), count - first))
                .Select(number => CreateChannel(SourceAddresses.Select(target.Flags.Sources, number)))];
            _all.AddRange(added);
            try
            {
                await (count == 1 ? added[0].OpenAsync(cancellation) : OpenBatchAsync(added, cancellation));
            }
            catch
            {
                Shrink(first);
                throw;
            }
        }
    }

    /// <summary>Closes the connections beyond that many.</summary>
    public void Shrink(int count)
    {
        for (; _all.Count > count; _all.RemoveAt(_all.Count - 1)) _all[^1].Dispose();
    }

    /// <summary>Returns the duration of an unmeasured read on the first connection.</summary>
    public async Task<TimeSpan> MeasureRoundTripAsync()
    {
        long begin = Stopwatch.GetTimestamp();
        await ConnectAsync(timeout => ReadAsync(_all[0], timeout), target.Interrupted);
        return Stopwatch.GetElapsedTime(begin);
    }

    public void Dispose() => Shrink(0);

    /// <summary>Sends an unmeasured read on each connection, because an agent closes a connection whose first request is late.</summary>
    private async Task OpenBatchAsync(HttpChannel[] batch, CancellationToken cancellation)
    {
        await ConnectAsync(timeout => Task.WhenAll(batch.Select(channel => ReadAsync(channel, timeout))), cancellation);
        await CheckSpareAsync(cancellation);
    }

    private Task<string?> ReadAsync(HttpChannel channel, CancellationToken cancellation) => channel.ExchangeAsync(
        target.EncodeRead(BenchTarget.GetKeyPath(target.Flags.Prefix + BenchData.NameStart)), needsResult: false, cancellation).AsTask();

    /// <summary>Tries further connections, because the limit may be unknown, and other programs may already use much of it.</summary>
    private async Task CheckSpareAsync(CancellationToken cancellation)
    {
        // Other programs use the default source address.
        HttpChannel[] spare = [.. Enumerable.Range(0, ConnectionBudget.Spare).Select(_ => CreateChannel(source: null))];
        // The agent serves this path itself, so status 429 cannot come from a rate limit.
        byte[] request = target.Client.RequestBytes(HttpMethod.Get, "/", new QueryText());
        try
        {
            await ConnectAsync(timeout => Task.WhenAll(spare.Select(channel => CheckAsync(channel, timeout))), cancellation);
        }
        finally
        {
            foreach (HttpChannel channel in spare) channel.Dispose();
        }

        async Task CheckAsync(HttpChannel channel, CancellationToken timeout)
        {
            string? rejection = await channel.ExchangeAsync(request, needsResult: false, timeout);
            if (channel.LastResponse.Status == 429) throw new IOException(rejection);
        }
    }

    private HttpChannel CreateChannel(IPAddress? source) => new(cancellation => target.Client.OpenAsync(source, cancellation), abandoned);

    private async Task ConnectAsync(Func<CancellationToken, Task> connect, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(BenchTarget.Timeout);
        try
        {
            await connect(timeout.Token);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw CreateLimitError(ex is IOException ? ex.Message : "no response");
        }
    }

    private IOException CreateLimitError(string cause) => new(
        $"with {_all.Count} connections, the agent accepts no more from this host ({cause}); lower -connections, pass more addresses with "
        + $"-source-addr, or raise the agent's {ConnectionBudget.HttpSetting} and open file limit");
}
