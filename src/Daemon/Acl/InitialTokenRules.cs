using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Names the tokens that leaders create for hosts, and validates those in <c>acl.initial_tokens</c>.</summary>
internal static class InitialTokenRules
{
    public const string DnsPolicyName = "agent-dns";

    public static string DescribeAgentToken(string node) => $"Agent token of {node}";

    public static string DescribeDnsToken(string node) => $"DNS token of {node}";

    public static string DescribeAutoConfigToken(string node) => $"Auto Config Token for Node {GoText.Quote(node)}";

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
                if (AclNames.IsReserved(secret)) return $"{entry}: UUIDs with the prefix {AclNames.ReservedPrefix} are reserved";
                if (!secrets.Add(secret)) return $"{entry}: another token has the same secret ID";
            }

            return null;
        }
    }
}
