using Consul.Fast.Net;
using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// A client that reads and writes registers sequentially and records its operations in the history. It tries another server when rejected,
/// and eventually times out with an unknown outcome.
/// </summary>
internal sealed class SimClient(SimCluster cluster, int number, SeededRandom random)
{
    private const int MaxTries = 12;
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);

    /// <summary>
    /// The first client mostly reads and sticks to its last known leader. A deposed leader that comes back is therefore queried
    /// immediately, and must not serve a stale read.
    /// </summary>
    private readonly bool _clings = number == 0;

    private readonly ulong[] _seen = new ulong[SimMachine.Registers];
    private SimServer? _favourite;
    private ulong _written;
    private long _attempt;

    /// <summary>The number of operations known to have succeeded.</summary>
    public int Succeeded { get; private set; }

    public bool Stopped { get; set; }

    public void Start() => cluster.Time.After(random.Spread(TimeSpan.FromMilliseconds(20)), Begin);

    private void Begin()
    {
        if (Stopped) return;
        int register = (int)random.Below(SimMachine.Registers);
        string key = Key(register);
        switch (random.Below(8u))
        {
            case ulong kind when kind < (_clings ? 7u : 3u):
                Recorder.OpenOperation read = cluster.History.BeginRead(number, key);
                Try(0, (server, handler) => server.Read(register, handler), (outcome, value) => EndRead(read, register, outcome, value));
                break;
            case < 6:
                Change(register, null);
                break;
            default:
                Change(register, random.Below(4) == 0 ? 0 : _seen[register]);
                break;
        }
    }

    private void Change(int register, ulong? expected)
    {
        ulong value = ((ulong)(number + 1) << 32) | ++_written;
        SimCommand command = new(register, value, expected);
        string key = Key(register);
        Recorder.OpenOperation operation = expected is { } old
            ? cluster.History.BeginCompareAndSet(number, key, Text(old), Text(value))
            : cluster.History.BeginWrite(number, key, Text(value));
        Try(
            0,
            (server, handler) => server.Propose(command, outcome => handler(outcome, 0)),
            (outcome, _) => EndChange(operation, register, value, outcome));
    }

    private void EndRead(Recorder.OpenOperation operation, int register, RequestOutcome outcome, ulong value)
    {
        if (outcome == RequestOutcome.Done)
        {
            operation.Returned(Text(value));
            _seen[register] = value;
            Succeeded++;
        }

        Start();
    }

    private void EndChange(Recorder.OpenOperation operation, int register, ulong value, RequestOutcome outcome)
    {
        switch (outcome)
        {
            case RequestOutcome.Done:
                operation.Done();
                _seen[register] = value;
                Succeeded++;
                break;
            case RequestOutcome.Mismatched:
                operation.Mismatched();
                break;
            case RequestOutcome.Rejected:
                operation.HadNoEffect();
                break;
        }

        Start();
    }

    /// <summary>Sends the request, retrying on other servers while it is rejected.</summary>
    private void Try(int tries, Action<SimServer, Action<RequestOutcome, ulong>> send, Action<RequestOutcome, ulong> end)
    {
        long attempt = ++_attempt;
        SimServer server = _favourite ?? cluster.Servers[random.Below((ulong)cluster.Servers.Length)];
        cluster.Time.After(random.Spread(Timeout), () => Respond(RequestOutcome.Unknown, 0));
        cluster.Network.CarryForClient(() =>
        {
            if (!server.IsUp && server.RejectsQuickly) Respond(RequestOutcome.Rejected, 0);
            else send(server, (outcome, value) => cluster.Network.CarryForClient(() => Respond(outcome, value)));
        });

        void Respond(RequestOutcome outcome, ulong value)
        {
            if (attempt != _attempt) return;
            _attempt++;
            bool responded = outcome is RequestOutcome.Done or RequestOutcome.Mismatched;
            _favourite = responded || (_clings && outcome == RequestOutcome.Unknown && random.Below(16) > 0) ? server : null;
            if (outcome == RequestOutcome.Rejected && tries < MaxTries && !Stopped)
            {
                cluster.Time.After(random.Spread(TimeSpan.FromMilliseconds(10)), () => Try(tries + 1, send, end));
            }
            else
            {
                end(outcome, value);
            }
        }
    }

    public static string Key(int register) => $"r{register}";

    /// <summary>Formats a value for the history. Returns null for an unwritten register.</summary>
    public static string? Text(ulong value) => value == 0 ? null : $"{value >> 32}.{(uint)value}";
}
