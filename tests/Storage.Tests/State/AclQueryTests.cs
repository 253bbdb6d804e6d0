using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.State;

public sealed class AclQueryTests : IDisposable
{
    private const string Policy = "aaaaaaaa-0000-0000-0000-000000000001";
    private const string Accessor = "bbbbbbbb-0000-0000-0000-000000000001";

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Token_links_reflect_policy_renames_and_deletes()
    {
        SetPolicy("old");
        SetToken("secret");
        SetPolicy("new");
        Assert.Equal("new", Assert.Single(_fixture.State.AclTokenBySecret("secret", null).Value!.Policies!).Name);
        Assert.Equal(Policy, _fixture.State.AclPolicyByName("NEW", null).Value!.Id);
        Assert.Null(_fixture.State.AclPolicyByName("old", null).Value);
        Apply(CommandType.AclPolicyDelete, new AclPolicyDeleteRequest([Policy]), AclPolicyDeleteRequestCodec.Write);
        Assert.Empty(_fixture.State.AclTokenByAccessor(Accessor.ToUpperInvariant(), null).Value!.Policies!);
        Assert.Equal((4ul, 4ul), (_fixture.State.AclTokens(null).Index, _fixture.State.AclPolicy(Policy, null).Index));
    }

    [Fact]
    public async Task A_token_write_wakes_only_watchers_of_that_token()
    {
        SetPolicy("p");
        WatchSet mine = new(), other = new();
        Assert.Null(_fixture.State.AclTokenBySecret("secret", mine).Value);
        _fixture.State.AclTokenBySecret("another", other);
        ValueTask<WakeReason> waiting = _fixture.WaitAsync(mine);
        ValueTask<WakeReason> sleeping = _fixture.WaitAsync(other);
        SetToken("secret");
        Assert.Equal(WakeReason.Changed, await waiting);
        Assert.False(sleeping.IsCompleted);
    }

    private void SetPolicy(string name) =>
        Apply(CommandType.AclPolicySet, new AclPolicySetRequest([new AclPolicy { Id = Policy, Name = name }]), AclPolicySetRequestCodec.Write);

    private void SetToken(string secret)
    {
        var token = new AclToken { AccessorId = Accessor, SecretId = secret, Policies = [new AclLink(Policy)] };
        Apply(CommandType.AclTokenSet, new AclTokenSetRequest { Tokens = [token] }, AclTokenSetRequestCodec.Write);
    }

    private void Apply<T>(CommandType type, T request, Action<MsgPackWriter, T> write)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([(byte)type]);
        write(new MsgPackWriter(output), request);
        Assert.Null(_fixture.ApplyRaw(output.WrittenSpan.ToArray()));
    }
}
