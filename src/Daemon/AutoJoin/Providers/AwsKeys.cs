using Consul.Fast.Daemon.Json.Trees;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>The credentials that sign a request to AWS.</summary>
/// <param name="SessionToken">Empty for long-term keys.</param>
internal sealed record AwsKeys(string Id, string Secret, string SessionToken)
{
    /// <summary>Reads keys from the settings with the given names. Returns null if none of them is set.</summary>
    /// <param name="source">Names the settings' location in errors.</param>
    /// <exception cref="DiscoveryException">The keys are incomplete.</exception>
    public static AwsKeys? Read(string source, Func<string, string?> setting, string idName, string secretName, string tokenName) =>
        (setting(idName), setting(secretName), setting(tokenName)) switch
        {
            (null, null, null) => null,
            ({ } id, { } secret, var token) => new AwsKeys(id, secret, token ?? ""),
            (not null, null, _) => throw new DiscoveryException($"{source} has {idName}, but no {secretName}"),
            (null, var secret, _) => throw new DiscoveryException(
                $"{source} has {(secret is null ? tokenName : secretName)}, but no {idName}"),
        };

    /// <summary>Returns the keys from STS, a metadata service or a program, or null if the response has none.</summary>
    public static AwsKeys? FromResponse(DataNode response) =>
        (response["AccessKeyId"].Text, response["SecretAccessKey"].Text) is ({ Length: > 0 } id, { Length: > 0 } secret)
            ? new AwsKeys(id, secret, response[response["Token"].IsEmpty ? "SessionToken" : "Token"].Text) : null;

    public override string ToString() => nameof(AwsKeys);
}
