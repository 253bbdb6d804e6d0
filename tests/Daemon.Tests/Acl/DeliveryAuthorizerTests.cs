using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class DeliveryAuthorizerTests
{
    private static readonly ResolvedToken s_down = new() { Authorizer = Authorizer.DenyAll, IsFromDownPolicy = true };

    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedResolver _tokens = new();

    [Fact]
    public async Task Outage_delays_one_delivery_and_not_the_next()
    {
        DeliveryAuthorizer authorizer = Create(deniesWhenDown: false);
        var pending = new TaskCompletionSource<ResolvedToken>();
        _tokens.Resolve = _ => pending.Task;
        Task<ResolvedToken?> first = authorizer.ResolveAsync("secret").AsTask();
        Assert.False(first.IsCompleted);
        _time.Advance(DeliveryAuthorizer.WaitMax);
        Assert.Null(await first);
        Task<ResolvedToken?> second = authorizer.ResolveAsync("secret").AsTask();
        Assert.True(second.IsCompleted);
        Assert.Null(await second);

        pending.SetResult(ResolvedToken.NotFound);
        Assert.Same(ResolvedToken.NotFound, await authorizer.ResolveAsync("secret"));
    }

    [Fact]
    public async Task Only_the_deny_policy_overrides_an_earlier_authorization()
    {
        _tokens.Resolve = static _ => Task.FromResult(s_down);
        Assert.Null(await Create(deniesWhenDown: false).ResolveAsync("secret"));
        Assert.Same(s_down, await Create(deniesWhenDown: true).ResolveAsync("secret"));
    }

    [Theory]
    [InlineData("", "local")]
    [InlineData("dc1", "local")]
    [InlineData("dc2", "")]
    public async Task Local_token_is_anonymous_in_another_datacenter(string target, string resolved)
    {
        _tokens.Resolve = static secret => Task.FromResult(
            new ResolvedToken { Authorizer = Authorizer.DenyAll, Token = new AclToken { SecretId = secret, Local = secret.Length > 0 } });
        Assert.Equal(resolved, (await Create(deniesWhenDown: false).ResolveAsync("local", target))!.Token!.SecretId);
    }

    private DeliveryAuthorizer Create(bool deniesWhenDown) => new(_tokens, "dc1", deniesWhenDown, _time);
}
