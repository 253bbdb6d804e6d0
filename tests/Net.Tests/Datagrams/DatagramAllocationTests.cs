using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Net.Tests.Datagrams;

/// <summary>Measures process-wide allocations. Runs alone, because the tests spin while they wait.</summary>
[CollectionDefinition(nameof(DatagramAllocationTests), DisableParallelization = true)]
[Collection(nameof(DatagramAllocationTests))]
public sealed class DatagramAllocationTests
{
    private const int Rounds = 5;
    private const int PacketsPerRound = 20_000;
    private const int Wave = 50;
    private const int Warmup = 200;

    /// <summary>
    /// Allows for occasional allocations by the runtime and the thread pool. One minimal object per batch or wave would total five times
    /// this amount, and one per packet a hundred times.
    /// </summary>
    private const int Slack = PacketsPerRound / 10;

    public static TheoryData<DatagramMode> Modes => DatagramFixture.Modes;

    [Theory]
    [Trait("Suite", "Long")]
    [MemberData(nameof(Modes))]
    public Task Sending_and_receiving_without_waits_allocate_nothing(DatagramMode mode) => OwnProcess.RunAsync(mode, static mode =>
    {
        using var fixture = new DatagramFixture(mode);
        IDatagramEndpoint sender = fixture.Bind(), receiver = fixture.Bind();
        DatagramBatch output = fixture.Batch(slotBytes: 200), input = fixture.Batch();
        PeerAddress to = DatagramFixture.GetAddress(receiver);
        for (int i = 0; i < Warmup; i++) Turn();
        long quietest = Quietest(() =>
        {
            for (int packets = 0; packets < PacketsPerRound; packets += output.Capacity + 1) Turn();
        });
        Assert.InRange(quietest, 0, Slack);
        return Task.CompletedTask;

        void Turn()
        {
            output.Clear();
            while (!output.IsFull) output.Append(to, 200);
            Await(sender.SendAsync(output));
            sender.Send(to, output.Payload(0));
            for (int seen = 0; seen < output.Capacity + 1;) seen += Await(receiver.ReceiveAsync(input));
        }
    });

    [Theory]
    [Trait("Suite", "Long")]
    [MemberData(nameof(Modes))]
    public Task Receiving_with_waits_allocates_nothing(DatagramMode mode) => OwnProcess.RunAsync(mode, static async mode =>
    {
        using var fixture = new DatagramFixture(mode);
        IDatagramEndpoint sender = fixture.Bind(), receiver = fixture.Bind();
        DatagramBatch output = fixture.Batch(Wave, slotBytes: 200), input = fixture.Batch();
        while (!output.IsFull) output.Append(DatagramFixture.GetAddress(receiver), 200);
        Task receiving = Task.Run(async () =>
        {
            while (await receiver.ReceiveAsync(input) > 0) continue;
        });
        for (int i = 0; i < Warmup; i++) SendWave();
        long waits = receiver.Statistics.Waits;
        long quietest = Quietest(() =>
        {
            for (int i = 0; i < PacketsPerRound / Wave; i++) SendWave();
        });
        waits = receiver.Statistics.Waits - waits;
        receiver.Dispose();
        await receiving.WaitAsync(DatagramFixture.Deadline);
        Assert.InRange(waits, Rounds * PacketsPerRound / Wave / 2, long.MaxValue);
        Assert.InRange(quietest, 0, Slack);

        void SendWave()
        {
            long target = receiver.Statistics.Received + Wave;
            Await(sender.SendAsync(output));
            long start = Environment.TickCount64;
            while (receiver.Statistics.Received < target)
            {
                if (Environment.TickCount64 - start > DatagramFixture.Deadline.TotalMilliseconds) Assert.Fail("datagrams were lost");
                Thread.Yield();
            }
        }
    });

    private static long Quietest(Action round)
    {
        long quietest = long.MaxValue;
        for (int i = 0; i < Rounds; i++)
        {
            long before = GC.GetTotalAllocatedBytes(precise: true);
            round();
            quietest = Math.Min(quietest, GC.GetTotalAllocatedBytes(precise: true) - before);
        }

        return quietest;
    }

    private static int Await(ValueTask<int> task)
    {
        // With data available, the operation completes synchronously unless the receiver has to yield its thread.
        while (!task.IsCompleted) Thread.Yield();
        return task.GetAwaiter().GetResult();
    }
}
