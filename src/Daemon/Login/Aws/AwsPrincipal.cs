using System.Collections.ObjectModel;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>An IAM user or role, as STS and IAM describe it. Immutable.</summary>
internal sealed record AwsPrincipal
{
    /// <summary><c>User</c> or <c>Role</c>, as in the names of IAM's actions, parameters and response elements.</summary>
    public string Kind { get; private init; } = "";

    /// <summary>Such as <c>aws</c> or <c>aws-cn</c>.</summary>
    public string Partition { get; private init; } = "";

    /// <summary>Lacks the path until <see cref="AddDetails"/>, because STS does not report the path of a role.</summary>
    public string Arn { get; private init; } = "";

    public string Name { get; private init; } = "";

    /// <summary>The unique ID, which AWS never reuses.</summary>
    public string Id { get; private init; } = "";

    public string Account { get; private init; } = "";

    public string Path { get; private init; } = "";

    public IReadOnlyDictionary<string, string> Tags { get; private init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Reads the result element of <c>GetCallerIdentity</c>.</summary>
    public static RpcResult<AwsPrincipal> FromCaller(DataNode result)
    {
        string arn = result["Arn"].Text;
        // The ID of an assumed role is followed by the session name.
        (string id, string account) = (result["UserId"].Text.Split(':')[0], result["Account"].Text);
        if (arn.Split(':') is not ["arn", [_, ..] partition, "iam" or "sts", _, [_, ..] owner, var resource] || id.Length == 0)
            return RpcResult<AwsPrincipal>.Fail("the STS response has no valid identity");
        (string kind, string name) = resource.Split('/') switch
        {
            ["assumed-role", var role, _, ..] => ("Role", role),
            ["role", .., var role] => ("Role", role),
            ["user", .., var user] => ("User", user),
            _ => ("", ""),
        };
        if (name.Length == 0) return RpcResult<AwsPrincipal>.Fail($"{GoText.Quote(arn)} is neither an IAM user nor an IAM role");
        return new AwsPrincipal
        {
            Kind = kind,
            Partition = partition,
            Arn = $"arn:{partition}:iam::{owner}:{kind.ToLowerInvariant()}/{name}",
            Name = name,
            Id = id,
            Account = account,
        };
    }

    /// <summary>
    /// Adds the result element of <c>GetUser</c> or <c>GetRole</c>. A login can request any entity that its keys may read, so the result
    /// must have the ID that STS has verified.
    /// </summary>
    public RpcResult<AwsPrincipal> AddDetails(DataNode result)
    {
        DataNode entity = result[Kind];
        if (entity[$"{Kind}Id"].Text != Id) return RpcResult<AwsPrincipal>.Fail("unique id mismatch in login token");
        var tags = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (DataNode tag in entity["Tags"].Items) tags[tag["Key"].Text] = tag["Value"].Text;
        return this with { Arn = entity["Arn"].Text, Path = entity["Path"].Text, Tags = tags };
    }
}
