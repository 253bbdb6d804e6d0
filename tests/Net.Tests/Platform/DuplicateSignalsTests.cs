using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tests.Platform;

public sealed class DuplicateSignalsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly DuplicateSignals _signals;

    public DuplicateSignalsTests() => _signals = new DuplicateSignals(_time);

    [Fact]
    public void Only_the_second_of_three_signals_is_a_duplicate()
    {
        foreach (PosixSignal signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT, ProcessSignals.UserTwo])
            Assert.Equal((false, true, false), (_signals.IsDuplicate(signal), _signals.IsDuplicate(signal), _signals.IsDuplicate(signal)));
    }

    [Fact]
    public void Later_signal_is_a_new_request()
    {
        Assert.False(_signals.IsDuplicate(PosixSignal.SIGTERM));
        _time.Advance(DuplicateSignals.Window);
        Assert.False(_signals.IsDuplicate(PosixSignal.SIGTERM));
    }

    [Fact]
    public void Every_reload_is_delivered() =>
        Assert.Equal((false, false), (_signals.IsDuplicate(PosixSignal.SIGHUP), _signals.IsDuplicate(PosixSignal.SIGHUP)));
}
