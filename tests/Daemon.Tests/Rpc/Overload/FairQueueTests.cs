using Consul.Fast.Daemon.Rpc.Overload.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Rpc.Overload;

/// <summary>Simulates floods and legitimate bursts with random seeds and machine sizes.</summary>
public sealed class FairQueueTests
{
    private const int Rounds = 8;

    private static readonly Contention Undisturbed = new(HasOtherClients: true, AreRequestsSlow: false, AreThreadsLate: false);
    private static readonly Contention Delayed = Undisturbed with { AreRequestsSlow = true };

    [Fact]
    public void Flood_is_throttled_and_rejected_while_a_sequential_client_never_waits() => Simulate(static (machine, cores) =>
    {
        machine.Contention = Delayed;
        SimulatedClient flood = machine.Add(connections: 200, cost: 200), sequential = machine.Add(connections: 1, cost: 20);
        machine.Run(seconds: 5);
        Assert.Equal(0, flood.Rejected);
        double before = flood.CpuMilliseconds;
        machine.Run(seconds: 40);
        Assert.InRange((flood.CpuMilliseconds - before) / (40_000 * cores), 0.05, 0.14);
        Assert.NotEqual(0, flood.Rejected);
        Assert.Equal((0, 0.0), (sequential.Rejected, sequential.LongestWait));
        Backlog<SimulatedClient> backlog = Assert.Single(machine.Queue.GetBacklogs(machine.Now));
        Assert.Equal((flood, true), (backlog.Key, backlog.IsThrottled));
    });

    [Theory]
    [InlineData(64)]
    [InlineData(256)]
    public void Benchmark_that_is_alone_uses_all_cores_and_is_never_rejected(int connections) => Simulate((machine, cores) =>
    {
        SimulatedClient benchmark = machine.Add(connections, cost: 200);
        machine.Run(seconds: 60);
        Assert.Equal(0, benchmark.Rejected);
        Assert.InRange(benchmark.CpuMilliseconds / (60_000 * cores), 0.99, 1.001);
    });

    [Fact]
    public void Flood_is_throttled_only_while_other_clients_are_delayed() => Simulate(static (machine, _) =>
    {
        machine.Contention = Undisturbed;
        SimulatedClient flood = machine.Add(connections: 200, cost: 200);
        machine.Run(seconds: 30);
        Assert.Equal((0, false), (flood.Rejected, IsThrottled(machine)));
        machine.Contention = Undisturbed with { AreThreadsLate = true };
        machine.Run(seconds: 2);
        machine.Contention = Undisturbed;
        machine.Run(seconds: 100);
        Assert.True(IsThrottled(machine));
        machine.Run(seconds: 30);
        Assert.False(IsThrottled(machine));
    });

    [Fact]
    public void Writes_that_wait_for_a_slow_commit_run_concurrently() => Simulate(static (machine, _) =>
    {
        // The machine is busy, but not because of the writer.
        machine.Contention = Undisturbed with { AreThreadsLate = true };
        SimulatedClient writer = machine.Add(connections: 64, cost: 0, wait: 1000, kind: RequestKind.Write);
        machine.Run(seconds: 30);
        Assert.Equal((0, 0.0, false), (writer.Rejected, writer.LongestWait, IsThrottled(machine)));
    });

    [Fact]
    public void Reads_that_wait_for_a_server_hold_no_slot_and_fill_only_their_own_window() => Simulate(static (machine, _) =>
    {
        SimulatedClient waiting = machine.Add(connections: 200, cost: 1, wait: 500);
        machine.Run(seconds: 10);
        Assert.InRange(machine.InFlight, machine.Queue.Slots + 1, FairQueue<int>.Window / waiting.Prediction.Bytes);
        SimulatedClient other = machine.Add(connections: 3, cost: 10);
        machine.Run(seconds: 10);
        Assert.InRange(other.LongestWait, 0, 50);
    });

    [Fact]
    public void Bytes_in_flight_are_bounded_across_clients() => Simulate(static (machine, _) =>
    {
        for (int i = 0; i < 20; i++) machine.Add(connections: 20, cost: 1, wait: 1500);
        machine.Run(seconds: 1);
        Assert.InRange(machine.InFlight, 100, (FairQueue<int>.TotalWindow >> 20) + 20);
    });

    [Fact]
    public void Flood_of_writes_that_delays_other_clients_gets_a_small_window() => Simulate(static (machine, _) =>
    {
        machine.Contention = Delayed;
        SimulatedClient flood = machine.Add(connections: 200, cost: 0, wait: 40, kind: RequestKind.Write);
        machine.Run(seconds: 5);
        Assert.InRange(machine.InFlight, 1, FairQueue<int>.ThrottledWindow / flood.Prediction.Bytes);
    });

    [Fact]
    public void Single_burst_is_served_completely_however_long_it_takes() => Simulate(static (machine, _) =>
    {
        machine.Contention = Delayed;
        SimulatedClient burst = machine.Add(connections: 2000, cost: 10, repeats: false);
        machine.Run(seconds: 240);
        Assert.Equal((2000, 0, 0), (burst.Completed, burst.Rejected, machine.Queue.Waiting));
    });

    [Fact]
    public void Starved_machine_rejects_no_moderate_client() => Simulate(static (machine, _) =>
    {
        (machine.Contention, machine.Speed) = (Delayed, 0.02);
        SimulatedClient[] clients = [machine.Add(connections: 32, cost: 10), machine.Add(connections: 8, cost: 40), machine.Add(1, 40)];
        machine.Run(seconds: 120);
        Assert.All(clients, static client => Assert.Equal((0, true), (client.Rejected, client.Completed > 0)));
    });

    [Fact]
    public void Clients_share_the_cores_regardless_of_their_connections_and_costs() => Simulate(static (machine, _) =>
    {
        SimulatedClient many = machine.Add(connections: 200, cost: 100), few = machine.Add(connections: 20, cost: 10);
        machine.Run(seconds: 20);
        Assert.InRange(many.CpuMilliseconds / few.CpuMilliseconds, 0.9, 1.1);
    });

    [Fact]
    public void No_client_starves_when_there_are_more_clients_than_slots() => Simulate(static (machine, _) =>
    {
        SimulatedClient[] clients = [.. Enumerable.Range(0, 50).Select(number => machine.Add(connections: 1 + (number % 5), cost: 5))];
        machine.Run(seconds: 10);
        Assert.InRange(clients.Min(static client => client.Completed), clients.Max(static client => client.Completed) / 2, int.MaxValue);
    });

    [Fact]
    public void Queue_beyond_the_bound_is_rejected_even_without_other_clients() => Simulate(static (machine, _) =>
    {
        SimulatedClient flood = machine.Add(connections: 3000, cost: 100);
        machine.Run(seconds: 15);
        Assert.NotEqual(0, flood.Rejected);
    });

    [Fact]
    public void Outage_empties_the_queue_without_rejections() => Simulate(static (machine, _) =>
    {
        machine.Contention = Delayed;
        SimulatedClient client = machine.Add(connections: 200, cost: 1, wait: 1);
        machine.Run(seconds: 3);
        machine.IsDown = true;
        machine.Run(seconds: 20);
        Assert.Equal((200, 0), (machine.InFlight, machine.Queue.Waiting));
        machine.IsDown = false;
        machine.Run(seconds: 5);
        Assert.Equal(0, client.Rejected);
        Assert.InRange(machine.InFlight, 0, machine.Queue.Slots);
    });

    [Fact]
    public void Client_is_forgotten_once_its_flood_ends() => Simulate(static (machine, _) =>
    {
        machine.Contention = Delayed;
        SimulatedClient client = machine.Add(connections: 100, cost: 10);
        machine.Run(seconds: 5);
        client.Repeats = false;
        machine.Run(seconds: 10);
        Assert.Empty(machine.Queue.GetBacklogs(machine.Now));
        Assert.Null(machine.Queue.FindDeadline(machine.Now));
    });

    private static bool IsThrottled(QueueSimulation machine) => Assert.Single(machine.Queue.GetBacklogs(machine.Now)).IsThrottled;

    private static void Simulate(Action<QueueSimulation, int> scenario) =>
        Gen.Select(Gen.Int, Gen.Int[0, 3].Select(static exponent => 1 << exponent))
            .Holds((int seed, int cores) => scenario(new QueueSimulation(seed, cores), cores), Rounds);
}
