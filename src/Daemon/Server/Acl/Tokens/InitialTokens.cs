using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Creates the tokens in <c>acl.initial_tokens</c>, and the client token in the first server token, as ordinary tokens. It does so only
/// until ACLs are bootstrapped, so a token that an operator has deleted is never created again. Used only by the leader loop.
/// </summary>
internal sealed class InitialTokens(AclContext acl, ILogger logger)
{
    private const int BatchSize = 128;

    /// <summary>Creates the missing tokens and their policy. Returns an error message, or null.</summary>
    public async ValueTask<string?> StoreAsync(AclConfig config)
    {
        if (acl.State.AclBootstrapIndex > 0) return null;
        List<AclToken> tokens = [];
        foreach ((string node, string secret) in config.InitialAgentTokens)
        {
            AclToken agentToken = CreateToken(secret, InitialTokenRules.DescribeAgentToken(node));
            tokens.Add(agentToken with { NodeIdentities = [new(node, acl.Server.Datacenter)] });
        }

        if (config.InitialDnsTokens.Count > 0)
        {
            RpcResult<AclLink> policy = await new AgentPolicies(acl).EnsureDnsAsync();
            if (policy.Error is { } error) return error;
            foreach ((string node, string secret) in config.InitialDnsTokens)
                tokens.Add(CreateToken(secret, InitialTokenRules.DescribeDnsToken(node)) with { Policies = [policy.Value] });
        }

        if (config.JoinToken is { JoinSecret: { Length: > 0 } joinSecret })
        {
            RpcResult<AclLink> policy = await new AgentPolicies(acl).EnsureJoinAsync();
            if (policy.Error is { } error) return error;
            tokens.Add(CreateToken(joinSecret, "client.token from init") with { Local = true, Policies = [policy.Value] });
        }

        tokens.RemoveAll(token => AclContext.IsTokenId(acl.State, token.SecretId));
        foreach (AclToken[] batch in tokens.Select(static token => token with { Hash = AclHash.Compute(token) }).Chunk(BatchSize))
        {
            if (await acl.ApplyAsync(new AclTokenSetRequest { Tokens = batch }) is { } error) return error;
        }

        if (tokens.Count > 0) AclLog.InitialTokensCreated(logger, tokens.Count);
        return null;
    }

    private AclToken CreateToken(string secret, string description) =>
        new() { AccessorId = acl.NewTokenId(), SecretId = secret, Description = description, CreateTime = acl.Now };
}
