using Consul.Fast.Daemon.Rpc.Overload.Core;

namespace Consul.Fast.Daemon.Tests.Rpc.Overload;

/// <summary>
/// Runs a <see cref="FairQueue{TKey}"/> in steps of a millisecond. A request first waits, and then computes on cores that it shares.
/// </summary>
internal sealed class QueueSimulation(int seed, int cores)
{
    private const int RetryMilliseconds = 100;

    private readonly Random _random = new(seed);
    private readonly List<Request> _running = [];
    private readonly PriorityQueue<SimulatedClient, int> _arrivals = new();
    private readonly PriorityQueue<Request, int> _waiting = new();
    private int _milliseconds;

    public FairQueue<SimulatedClient> Queue { get; } = new(cores) { MaxDelay = TimeSpan.FromSeconds(10) };

    /// <summary>The fraction of each core that other processes leave to the agent.</summary>
    public double Speed { get; set; } = 1;

    /// <summary>What each review is told.</summary>
    public Contention Contention { get; set; }

    /// <summary>Whether the requests that wait get no reply.</summary>
    public bool IsDown { get; set; }

    public int InFlight => _running.Count + _waiting.Count;

    public TimeSpan Now => TimeSpan.FromMilliseconds(_milliseconds);

    /// <summary>Adds a client that sends one request on each connection, and with <paramref name="repeats"/> another after each.</summary>
    /// <param name="cost">The mean CPU time of a request, in milliseconds.</param>
    /// <param name="wait">How long a request waits for a server or a commit, in milliseconds.</param>
    public SimulatedClient Add(int connections, int cost, bool repeats = true, int wait = 0, RequestKind kind = RequestKind.Read)
    {
        var client = new SimulatedClient(cost, wait, new RequestCost(kind, kind == RequestKind.Write ? 150_000 : 1 << 20), repeats);
        for (int i = 0; i < connections; i++) _arrivals.Enqueue(client, _milliseconds + _random.Next(50));
        return client;
    }

    public void Run(int seconds)
    {
        for (int end = _milliseconds + (seconds * 1000); _milliseconds < end; _milliseconds++)
        {
            if (_milliseconds % 1000 == 0) Queue.Review(Contention, Now);
            Work();
            while (!IsDown && _waiting.TryPeek(out Request? request, out int due) && due <= _milliseconds)
            {
                _waiting.Dequeue();
                if (request.Cost.Kind == RequestKind.Write) Finish(request);
                else Queue.Resume(request);
            }

            while (_arrivals.TryPeek(out SimulatedClient? client, out int due) && due <= _milliseconds)
            {
                _arrivals.Dequeue();
                Send(client);
            }

            while (Queue.StartNext(Now) is Request request) Start(request);
        }
    }

    private void Start(Request request)
    {
        SimulatedClient client = request.Client;
        client.LongestWait = Math.Max(client.LongestWait, (request.StartedAt - request.ArrivedAt).TotalMilliseconds);
        if (client.Wait == 0 || request.HasWaited)
        {
            _running.Add(request);
            return;
        }

        request.HasWaited = true;
        Queue.Pause(request, Now);
        _waiting.Enqueue(request, _milliseconds + client.Wait);
    }

    private void Send(SimulatedClient client)
    {
        if (Queue.TryAdd(client, new Request(client) { Remaining = client.Cost * (0.5 + _random.NextDouble()) }, Now)) return;
        client.Rejected++;
        if (client.Repeats) _arrivals.Enqueue(client, _milliseconds + RetryMilliseconds);
    }

    private void Work()
    {
        double share = Speed * Math.Min(1, (double)cores / Math.Max(1, _running.Count));
        for (int i = _running.Count - 1; i >= 0; i--)
        {
            Request request = _running[i];
            request.Client.CpuMilliseconds += share;
            if ((request.Remaining -= share) > 0) continue;
            _running.RemoveAt(i);
            Finish(request);
        }
    }

    private void Finish(Request request)
    {
        Queue.Finish(request, hasSucceeded: true, Now);
        request.Client.Completed++;
        if (request.Client.Repeats) _arrivals.Enqueue(request.Client, _milliseconds);
    }

    private sealed class Request(SimulatedClient client) : Ticket<SimulatedClient>(client.Prediction)
    {
        public SimulatedClient Client => client;

        public double Remaining { get; set; }

        public bool HasWaited { get; set; }
    }
}

internal sealed class SimulatedClient(int cost, int wait, RequestCost prediction, bool repeats)
{
    public int Cost => cost;

    public int Wait => wait;

    public RequestCost Prediction => prediction;

    public bool Repeats { get; set; } = repeats;

    public int Completed { get; set; }

    public int Rejected { get; set; }

    public double CpuMilliseconds { get; set; }

    /// <summary>In milliseconds.</summary>
    public double LongestWait { get; set; }
}
