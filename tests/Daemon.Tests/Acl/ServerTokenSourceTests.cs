using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>
/// Followers may lag, so a token or policy that a stale read misses is treated as missing only if the leader confirms it.
/// </summary>
public sealed class ServerTokenSourceTests
{
    private readonly List<bool> _requests = [];
    private readonly ServerTokenSource _source;
    private string? _staleError;
    private string? _leaderError;
    private bool _exists = true;

    public ServerTokenSourceTests()
    {
        RpcServices services = new MethodTable().Serve(AclTokenMethods.Read, Token).Serve(AclPolicyMethods.Resolve, (request, _) => Policies(request))
            .AsServices();
        _source = new ServerTokenSource(() => services, "dc1", "dc1");
    }

    [Theory]
    [InlineData(null, null, true, true)]
    [InlineData(null, null, false, false)]
    [InlineData(null, "No cluster leader", true, false)]
    public async Task Unknown_token_is_looked_up_on_the_leader(string? staleError, string? leaderError, bool exists, bool isFound)
    {
        (_staleError, _leaderError, _exists) = (staleError, leaderError, exists);
        RpcResult<AclToken?> found = await _source.TokenAsync("s");
        Assert.Equal((null, isFound), (found.Error, found.Value is not null));
        Assert.Equal([true, false], _requests);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("rpc error making call: ACL not found")]
    [InlineData("rpc error making call: Permission denied")]
    public async Task Missing_policy_is_looked_up_on_the_leader(string? staleError)
    {
        _staleError = staleError;
        Assert.Equal("p", Assert.Single((await _source.PoliciesAsync("s", ["p"])).Value).Id);
        Assert.Equal([true, false], _requests);
    }

    [Fact]
    public async Task Connection_error_is_not_retried_on_the_leader()
    {
        _staleError = "rpc error making call: EOF";
        Assert.Equal(_staleError, (await _source.TokenAsync("s")).Error);
        Assert.Equal([true], _requests);
    }

    private ValueTask<RpcResult<TokenResponse>> Token(TokenGetRequest request) =>
        new(FindError(request) is { } error ? RpcResult<TokenResponse>.Fail(error) : new TokenResponse
        {
            Token = _exists && !request.AllowStale ? new AclToken { SecretId = request.TokenId } : null,
        });

    private ValueTask<RpcResult<IReadOnlyList<AclPolicy>>> Policies(PolicyBatchGetRequest request) =>
        new(FindError(request) is { } error ? RpcResult<IReadOnlyList<AclPolicy>>.Fail(error)
            : RpcResult<IReadOnlyList<AclPolicy>>.Ok(request.AllowStale ? [] : [new AclPolicy { Id = request.PolicyIds![0] }]));

    private string? FindError(QueryRequest request)
    {
        _requests.Add(request.AllowStale);
        return request.AllowStale ? _staleError : _leaderError;
    }
}
