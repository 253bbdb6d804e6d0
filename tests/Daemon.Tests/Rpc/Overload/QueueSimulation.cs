using Consul.Fast.Daemon.Rpc.Overload.Core;

namespace Consul.Fast.Daemon.Tests.Rpc.Overload;

/// <summary>Runs a <see cref="FairQueue{TKey}"/> in steps of a millisecond, on a machine whose running reads share its cores.</summary>
internal sealed class QueueSimulation(int seed, int cores)
{
    private const int RetryMilliseconds = 100;

    private readonly Random _random = new(seed);
    private readonly List<Read> _running = [];
    private readonly PriorityQueue<SimulatedClient, int> _arrivals = new();
    private int _milliseconds;

    public FairQueue<SimulatedClient> Queue { get; } = new(cores) { MaxDelay = TimeSpan.FromSeconds(10) };

    /// <summary>The fraction of each core that other processes leave to the agent.</summary>
    public double Speed { get; set; } = 1;

    public int Running => _running.Count;

    public TimeSpan Now => TimeSpan.FromMilliseconds(_milliseconds);

    /// <summary>Adds a client that sends one read on each connection, and with <paramref name="repeats"/> another after each.</summary>
    /// <param name="cost">The mean CPU time of a read, in milliseconds.</param>
    public SimulatedClient Add(int connections, int cost, bool repeats = true)
    {
        var client = new SimulatedClient(cost, repeats);
        for (int i = 0; i < connections; i++) _arrivals.Enqueue(client, _milliseconds + _random.Next(50));
        return client;
    }

    public void Run(int seconds)
    {
        for (int end = _milliseconds + (seconds * 1000); _milliseconds < end; _milliseconds++)
        {
            Work();
            while (_arrivals.TryPeek(out SimulatedClient? client, out int due) && due <= _milliseconds)
            {
                _arrivals.Dequeue();
                Send(client);
            }

            while (Queue.StartNext(Now) is Read read)
            {
                read.Client.LongestWait = Math.Max(read.Client.LongestWait, (Now - read.ArrivedAt).TotalMilliseconds);
                _running.Add(read);
            }
        }
    }

    private void Send(SimulatedClient client)
    {
        if (Queue.TryAdd(client, new Read(client) { Remaining = client.Cost * (0.5 + _random.NextDouble()) }, Now)) return;
        client.Rejected++;
        if (client.Repeats) _arrivals.Enqueue(client, _milliseconds + RetryMilliseconds);
    }

    private void Work()
    {
        double share = Speed * Math.Min(1, (double)cores / Math.Max(1, _running.Count));
        for (int i = _running.Count - 1; i >= 0; i--)
        {
            Read read = _running[i];
            read.Client.CpuMilliseconds += share;
            if ((read.Remaining -= share) > 0) continue;
            _running.RemoveAt(i);
            Queue.Finish(read, hasSucceeded: true, Now);
            read.Client.Completed++;
            if (read.Client.Repeats) _arrivals.Enqueue(read.Client, _milliseconds);
        }
    }

    private sealed class Read(SimulatedClient client) : Ticket<SimulatedClient>
    {
        public SimulatedClient Client => client;

        public double Remaining { get; set; }
    }
}

internal sealed class SimulatedClient(int cost, bool repeats)
{
    public int Cost => cost;

    public bool Repeats { get; set; } = repeats;

    public int Completed { get; set; }

    public int Rejected { get; set; }

    public double CpuMilliseconds { get; set; }

    /// <summary>In milliseconds.</summary>
    public double LongestWait { get; set; }
}
