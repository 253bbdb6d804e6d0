using System.Net;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Tests.Client;

public sealed class OverdueWatchTests
{
    private static readonly RpcServerAddress s_server = new("dc1", "s1", new IPEndPoint(IPAddress.Loopback, 8300), 2);

    private readonly FakeTimeProvider _time = new();
    private readonly CountingFailover _sender = new();

    [Fact]
    public async Task Attempt_is_canceled_once_its_sender_has_a_replacement()
    {
        using var timers = new TimerWheel(_time);
        OverdueWatch watch = OverdueWatch.Start(timers, _sender, s_server, onStranded: null, TimeSpan.Zero, CancellationToken.None);
        await _time.AdvanceUntil(OverdueWatch.Interval, () => watch.Token.IsCancellationRequested);
        Assert.Equal((true, 3), (watch.Finish(RpcOutcome.Canceled, CancellationToken.None), _sender.Polls));
    }

    [Fact]
    public void Prompt_reply_allocates_nothing()
    {
        using var timers = new TimerWheel(_time);
        using var caller = new CancellationTokenSource();
        Allocations.AssertNone(
            () => OverdueWatch.Start(timers, _sender, s_server, onStranded: null, TimeSpan.Zero, caller.Token).Finish(RpcOutcome.Success, caller.Token));
        Assert.Equal(0, timers.Scheduled);
    }

    private sealed class CountingFailover : IServerFailover
    {
        public int Polls { get; private set; }

        public bool TryLeave(RpcServerAddress server, Action? onStranded) => ++Polls == 3;
    }
}
