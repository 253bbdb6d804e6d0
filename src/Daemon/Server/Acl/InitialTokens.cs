using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Creates the tokens in <c>acl.initial_tokens</c> as ordinary tokens. It does so only until ACLs are bootstrapped, so a token that an
/// operator has deleted is never created again. Used only by the leader loop.
/// </summary>
internal sealed class InitialTokens(AclContext acl, ILogger logger)
{
    public const string DnsPolicyName = "agent-dns";

    private const int BatchSize = 128;

    private const string DnsPolicyRules = """
        node_prefix "" {
          policy = "read"
        }
        service_prefix "" {
          policy = "read"
        }

        """;

    public static string DescribeAgentToken(string node) => $"Agent token of {node}";

    public static string DescribeDnsToken(string node) => $"DNS token of {node}";

    /// <summary>Validates the configured tokens. Returns an error message without any secret, or null if they are valid.</summary>
    public static string? Check(AclConfig config)
    {
        var secrets = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { config.Tokens.Master };
        return CheckAll("agent", config.InitialAgentTokens) ?? CheckAll("dns", config.InitialDnsTokens);

        string? CheckAll(string key, SortedMap<string> tokens)
        {
            foreach ((string node, string secret) in tokens)
            {
                string entry = $"acl.initial_tokens.{key}[{GoText.Quote(node)}]";
                if (!AclNames.IsIdentityName(node)) return $"{entry}: a node name may contain only lowercase letters, digits, '-' and '_'";
                if (UuidText.CheckStrict(secret) is not null) return $"{entry}: the secret ID is not a UUID";
                if (AclContext.IsReserved(secret)) return $"{entry}: UUIDs with the prefix {AclContext.ReservedPrefix} are reserved";
                if (!secrets.Add(secret)) return $"{entry}: another token has the same secret ID";
            }

            return null;
        }
    }

    /// <summary>Creates the missing tokens and their policy. Returns an error message, or null.</summary>
    public async ValueTask<string?> StoreAsync(AclConfig config)
    {
        if (acl.State.AclBootstrapIndex > 0) return null;
        List<AclToken> tokens = [];
        foreach ((string node, string secret) in config.InitialAgentTokens)
            tokens.Add(CreateToken(secret, DescribeAgentToken(node)) with { NodeIdentities = [new(node, acl.Server.Datacenter)] });
        if (config.InitialDnsTokens.Count > 0)
        {
            AclPolicy? stored = acl.State.AclPolicyByName(DnsPolicyName, null).Value;
            AclPolicy policy = stored ?? CreateDnsPolicy();
            if (stored is null && await acl.ApplyAsync(new AclPolicySetRequest([policy])) is { } error)
                return error;
            foreach ((string node, string secret) in config.InitialDnsTokens)
                tokens.Add(CreateToken(secret, DescribeDnsToken(node)) with { Policies = [new AclLink(policy.Id)] });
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

    private AclPolicy CreateDnsPolicy()
    {
        var policy = new AclPolicy
        {
            Id = acl.NewId(static (state, id) => state.AclPolicy(id, null).Value is null),
            Name = DnsPolicyName,
            Description = "Lets agents respond to DNS queries for all nodes and services",
            Rules = DnsPolicyRules,
        };
        return policy with { Hash = AclHash.Compute(policy) };
    }
}
