using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The HTTP connections of a workload.</summary>
internal sealed class HttpChannels(BenchTarget target) : IDisposable
{
    /// <summary>The connections that are opened between two checks of the remaining capacity.</summary>
    private const int Batch = 64;

    private readonly List<HttpChannel> _all = [];

    public IReadOnlyList<HttpChannel> All => _all;

    /// <summary>Opens connections until there are that many.</summary>
    /// <exception cref="IOException">A connection failed, or other programs on this host could no longer connect.</exception>
    public async Task GrowAsync(int count)
    {
        try
        {
            while (_all.Count < count)
            {
                HttpChannel[] added = CreateChannels(Math.Min(Batch, count - _all.Count));
                _all.AddRange(added);
                await (count == 1 ? added[0].OpenAsync(target.Interrupted) : OpenBatchAsync(added));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (HttpChannel channel in _all) channel.Dispose();
    }

    /// <summary>Sends an unmeasured read on each connection, because an agent closes a connection whose first request is late.</summary>
    private async Task OpenBatchAsync(HttpChannel[] batch)
    {
        byte[] request = target.EncodeRead(BenchTarget.GetKeyPath(target.Flags.Prefix + BenchData.NameStart));
        await ConnectAsync(timeout =>
            Task.WhenAll(batch.Select(each => each.ExchangeAsync(request, needsResult: false, timeout).AsTask())));
        await CheckSpareAsync();
    }

    /// <summary>Tries further connections, because the limit may be unknown, and other programs may already use much of it.</summary>
    private async Task CheckSpareAsync()
    {
        HttpChannel[] spare = CreateChannels(ConnectionBudget.Spare);
        // The agent serves this path itself, so status 429 cannot come from a rate limit.
        byte[] request = target.Client.RequestBytes(HttpMethod.Get, "/", new QueryText());
        try
        {
            await ConnectAsync(async timeout =>
            {
                foreach (HttpChannel channel in spare)
                {
                    string? rejection = await channel.ExchangeAsync(request, needsResult: false, timeout);
                    if (channel.LastResponse.Status == 429) throw new IOException(rejection);
                }
            });
        }
        finally
        {
            foreach (HttpChannel channel in spare) channel.Dispose();
        }
    }

    private HttpChannel[] CreateChannels(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => new HttpChannel(target.Client.OpenAsync))];

    private async Task ConnectAsync(Func<CancellationToken, Task> connect)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(target.Interrupted);
        timeout.CancelAfter(BenchTarget.Timeout);
        try
        {
            await connect(timeout.Token);
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException && !target.Interrupted.IsCancellationRequested)
        {
            throw CreateLimitError(ex is IOException ? ex.Message : "no response");
        }
    }

    private IOException CreateLimitError(string cause) => new(
        $"with {_all.Count} connections, the agent accepts no more from this host ({cause}); lower -connections, or raise the agent's "
        + $"{ConnectionBudget.HttpSetting} and open file limit");
}
