using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Measures the allocations of one RPC on both sides together, including the transport.</summary>
[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    private const int Exchanges = 2000;

    /// <summary>Covers the entry and its data on the receiver, the request and response on each side, and some strings.</summary>
    private const int BytesMax = 1600;

    [Fact]
    public Task Exchange_of_an_entry_allocates_little() => OwnProcess.RunAsync(static async () =>
    {
        using TimerWheel timers = new();
        CollectingInbox receiver = new() { Handler = static request => new AppendResponse(request.Term, 0, Success: true) };
        CountingInbox sender = new();
        await using RaftTransport receiving = Transports.New(timers);
        await using RaftTransport sending = Transports.New(timers);
        ((IRaftTransport)receiving).Start(receiver);
        ((IRaftTransport)sending).Start(sender);
        await using RaftPort port = new(timers, connection => receiving.ServeAsync(connection));
        LogEntry entry = new(1, 1, EntryType.Command, new byte[512]);
        PeerRequest request = new(
            new RaftServer(Suffrage.Voter, "p", port.Address), new AppendRequest(1, "10.0.0.1:8300", 0, 0, [entry], 1, 0));
        long before = 0;
        for (int i = -200; i < Exchanges; i++)
        {
            if (i == 0) before = GC.GetTotalAllocatedBytes(precise: true);
            Task responded = sender.NextAsync();
            ((IRaftTransport)sending).Send(request);
            await responded.WaitAsync(Until.Deadline);
        }

        long each = (GC.GetTotalAllocatedBytes(precise: true) - before) / Exchanges;
        Assert.True(each < BytesMax, $"{each} bytes for each exchange");
    });

    private sealed class CountingInbox : IRaftInbox
    {
        private TaskCompletionSource _responded = new();

        public Task NextAsync()
        {
            _responded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _responded.Task;
        }

        public void OnRequest(RaftRequest request, IRaftReply reply) => throw new NotSupportedException();

        public void OnSnapshot(InstallSnapshotRequest request, Stream state, IRaftReply reply) => throw new NotSupportedException();

        public void OnResponse(string peerId, string address, RaftRequest request, RaftResponse response) => _responded.SetResult();

        public void OnFailed(string peerId, RaftRequest request) => _responded.SetException(new IOException("failed"));
    }
}
