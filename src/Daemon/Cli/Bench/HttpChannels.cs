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
                await OpenAsync(Math.Min(Batch, count - _all.Count));
                if (count > 1) await CheckSpareAsync();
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

    private async Task OpenAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            _all.Add(new HttpChannel(target.Client.OpenAsync));
            try
            {
                await _all[^1].OpenAsync(target.Interrupted);
            }
            catch (IOException ex) when (_all.Count > 1)
            {
                throw CreateLimitError(ex.Message);
            }
        }
    }

    /// <summary>Tries further connections, because the limit may be unknown, and other programs may already use much of it.</summary>
    private async Task CheckSpareAsync()
    {
        HttpChannel[] spare = [.. Enumerable.Range(0, ConnectionBudget.Spare).Select(_ => new HttpChannel(target.Client.OpenAsync))];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(target.Interrupted);
        timeout.CancelAfter(BenchTarget.Timeout);
        // The agent serves this path itself, so status 429 cannot come from a rate limit.
        byte[] request = target.Client.RequestBytes(HttpMethod.Get, "/", new QueryText());
        try
        {
            foreach (HttpChannel channel in spare)
            {
                string? rejection = await channel.ExchangeAsync(request, needsResult: false, timeout.Token);
                if (channel.LastResponse.Status == 429) throw new IOException(rejection);
            }
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException && !target.Interrupted.IsCancellationRequested)
        {
            throw CreateLimitError(ex is IOException ? ex.Message : "no response");
        }
        finally
        {
            foreach (HttpChannel channel in spare) channel.Dispose();
        }
    }

    private IOException CreateLimitError(string cause) => new(
        $"with {_all.Count} connections, the agent accepts no more from this host ({cause}); lower -connections, or raise the agent's "
        + $"{ConnectionBudget.HttpSetting} and open file limit");
}
