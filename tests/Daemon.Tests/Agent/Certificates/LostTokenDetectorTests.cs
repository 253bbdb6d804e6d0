using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

/// <summary>Tests when an <c>auto_config</c> client enrolls again, against a scripted leader.</summary>
public sealed class LostTokenDetectorTests : IMethodBinder
{
    private const string NotFound = RpcErrors.MakingCallPrefix + RpcErrors.TokenNotFound;

    private readonly FakeTimeProvider _time = new();
    private readonly LostTokenDetector _detector;
    private RpcResult<TokenResponse> _reply = new TokenResponse();
    private string? _issued = "issued";
    private string? _rejection = NotFound;
    private int _reads;

    public LostTokenDetectorTests() =>
        _detector = new LostTokenDetector(new RpcServices(this, null!), "dc1", () => _issued, () => _rejection, _time);

    [Theory]
    [InlineData(null, "issued")]
    [InlineData(RpcErrors.PermissionDenied, "issued")]
    [InlineData(NotFound, null)]
    public async Task Leader_is_queried_only_after_the_issued_token_was_not_found(string? rejection, string? issued)
    {
        (_rejection, _issued) = (rejection, issued);
        Assert.Equal((false, 0), (await ShouldEnrollAsync(), _reads));
    }

    [Fact]
    public async Task Lagging_server_and_outage_cause_no_enrollment()
    {
        _reply = new TokenResponse { Token = new AclToken() };
        Assert.False(await ShouldEnrollAsync());
        _reply = RpcResult<TokenResponse>.Fail(RpcErrors.NoLeader);
        Assert.False(await ShouldEnrollAsync());
        _reply = new TokenResponse();
        Assert.True(await ShouldEnrollAsync());
    }

    [Fact]
    public async Task Attempts_back_off_until_the_agent_syncs_again()
    {
        var attempts = new List<int>();
        for (int second = 0; second < 1000; second += 10)
        {
            if (await ShouldEnrollAsync()) attempts.Add(second);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal([0, 10, 30, 70, 150, 310, 610, 910], attempts);
        _rejection = null;
        _time.Advance(_detector.Delay);
        Assert.False(await ShouldEnrollAsync());
        _rejection = NotFound;
        Assert.Equal((true, LostTokenDetector.Interval), (await ShouldEnrollAsync(), _detector.Delay));
    }

    Func<TRequest, ValueTask<RpcResult<TReply>>> IMethodBinder.Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => request =>
    {
        _reads++;
        Assert.True(request is TokenGetRequest { TokenId: "issued", RequireConsistent: true, AllowStale: false });
        return new((RpcResult<TReply>)(object)_reply);
    };

    private Task<bool> ShouldEnrollAsync() => _detector.ShouldEnrollAsync(CancellationToken.None);
}
