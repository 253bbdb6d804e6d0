using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>Clients that generate load until stopped, paced so that they do not starve the servers.</summary>
internal sealed class ClientLoad : IDisposable
{
    private const int RegisterClients = 6;
    private const int JournalClients = 2;
    private static readonly TimeSpan s_registerPace = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_journalPace = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan s_era = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<LabHttp> _connections = [];
    private readonly List<Task> _loops = [];
    private readonly TestJournal _testJournal;

    /// <param name="targets">The servers that the clients send requests to.</param>
    /// <param name="datacenter">The target datacenter of all requests; empty for the servers' own.</param>
    /// <param name="registerClients">The number of register clients; the other clients write the journal.</param>
    public ClientLoad(
        IReadOnlyList<LabServer> targets, TestJournal journal, int seed, string datacenter = "", int registerClients = RegisterClients)
    {
        _testJournal = journal;
        Records = new LoadRecords(journal.NewFile($"requests{datacenter}.log"));
        TimeSpan begin = journal.Now;
        for (int number = 0; number < registerClients + JournalClients; number++)
        {
            LabHttp[] servers = [.. targets.Select(server => new LabHttp(server.Address, s_timeout, datacenter))];
            _connections.AddRange(servers);
            if (number < registerClients)
            {
                var client = new RegisterClient(number, seed + number, servers, Records, () => (int)((journal.Now - begin) / s_era));
                _loops.Add(Loop(client.Next, s_registerPace));
            }
            else
            {
                var client = new JournalClient(number, seed + number, servers, Records);
                _loops.Add(Loop(client.Next, s_journalPace));
            }
        }

        Eras = () => (int)((journal.Now - begin) / s_era) + 1;
    }

    public LoadRecords Records { get; }

    /// <summary>The number of key sets used so far.</summary>
    public Func<int> Eras { get; }

    /// <summary>Stops the clients and waits for in-flight requests. Rethrows any error that a client detected while running.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_loops);
        _testJournal.Note($"clients stopped: {Records.CompletedWrites} writes answered, {Records.FailedWrites} failed, {Records.Loose.Count} loose reads");
        foreach (string failure in Records.Failures) _testJournal.Note($"  {failure}");
    }

    public void Dispose()
    {
        _stop.Cancel();
        foreach (LabHttp connection in _connections) connection.Dispose();
        _stop.Dispose();
        Records.Dispose();
    }

    private async Task Loop(Func<Task> next, TimeSpan pace)
    {
        using var timer = new PeriodicTimer(pace);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token)) await next();
        }
        catch (OperationCanceledException)
        {
            // Stopped while waiting for the next tick.
        }
    }
}
