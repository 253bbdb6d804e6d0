using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class ResponseCacheBudgetTests
{
    private const long Limit = 32 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly ResponseCacheBudget _budget;
    private int _clears;

    public ResponseCacheBudgetTests()
    {
        _budget = new ResponseCacheBudget(Limit, _time);
        _budget.Join(() => _clears++);
    }

    [Fact]
    public void Single_response_above_a_small_limit_stays_until_it_expires_or_another_arrives()
    {
        var small = new ResponseCacheBudget(1000, _time);
        small.Join(() => _clears++);
        small.Note(5000);
        Assert.Equal(0, _clears);
        _time.Advance(ResponseCacheBudget.Lifetime);
        Assert.Equal(1, _clears);
        small.Note(5000);
        small.Note(1);
        Assert.Equal(2, _clears);
    }

    [Fact]
    public void Small_total_never_expires()
    {
        _budget.Note(ResponseCacheBudget.PermanentBytes);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(0, _clears);
    }

    [Fact]
    public void Large_total_expires_every_time_it_is_reached()
    {
        for (int round = 0; round < 2; round++)
        {
            _budget.Note(ResponseCacheBudget.PermanentBytes + 1);
            _time.Advance(ResponseCacheBudget.Lifetime / 2);
            _budget.Note(1);
            Assert.Equal(round, _clears);
            _time.Advance(ResponseCacheBudget.Lifetime / 2);
            Assert.Equal(round + 1, _clears);
        }
    }

    [Fact]
    public void Clearing_at_the_limit_cancels_the_expiry()
    {
        _budget.Note(Limit);
        _budget.Note(1);
        Assert.Equal(1, _clears);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(1, _clears);
    }
}
