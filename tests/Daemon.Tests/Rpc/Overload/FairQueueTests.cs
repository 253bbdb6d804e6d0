using Consul.Fast.Daemon.Rpc.Overload.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Rpc.Overload;

/// <summary>Simulates floods and legitimate bursts with random seeds and machine sizes.</summary>
public sealed class FairQueueTests
{
    private const int Rounds = 8;

    [Fact]
    public void Flood_is_throttled_and_rejected_while_a_sequential_client_never_waits() => Simulate(static (machine, cores) =>
    {
        machine.Queue.IsContended = true;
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
    public void Single_burst_is_served_completely_however_long_it_takes() => Simulate(static (machine, _) =>
    {
        machine.Queue.IsContended = true;
        SimulatedClient burst = machine.Add(connections: 2000, cost: 10, repeats: false);
        machine.Run(seconds: 240);
        Assert.Equal((2000, 0, 0), (burst.Completed, burst.Rejected, machine.Queue.Waiting));
    });

    [Fact]
    public void Starved_machine_rejects_no_moderate_client() => Simulate(static (machine, _) =>
    {
        (machine.Queue.IsContended, machine.Speed) = (true, 0.02);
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
        machine.Queue.IsContended = true;
        SimulatedClient client = machine.Add(connections: 200, cost: 5);
        machine.Run(seconds: 3);
        machine.Speed = 0;
        machine.Run(seconds: 20);
        Assert.Equal((200, 0), (machine.Running, machine.Queue.Waiting));
        machine.Speed = 1;
        machine.Run(seconds: 5);
        Assert.Equal(0, client.Rejected);
        Assert.InRange(machine.Running, 0, machine.Queue.Slots);
    });

    [Fact]
    public void Client_is_forgotten_once_its_flood_ends() => Simulate(static (machine, _) =>
    {
        machine.Queue.IsContended = true;
        SimulatedClient client = machine.Add(connections: 100, cost: 10);
        machine.Run(seconds: 5);
        client.Repeats = false;
        machine.Run(seconds: 10);
        Assert.Empty(machine.Queue.GetBacklogs(machine.Now));
        Assert.Null(machine.Queue.FindDeadline(machine.Now));
    });

    private static void Simulate(Action<QueueSimulation, int> scenario) =>
        Gen.Select(Gen.Int, Gen.Int[0, 3].Select(static exponent => 1 << exponent))
            .Holds((int seed, int cores) => scenario(new QueueSimulation(seed, cores), cores), Rounds);
}
