using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>The configuration of an <c>aws-iam</c> auth method, decoded but not validated.</summary>
internal sealed record AwsIamSettings
{
    private const string EntityName = "entity_name";
    private const string EntityId = "entity_id";
    private const string AccountId = "account_id";
    private const string EntityPath = "entity_path";
    private const string EntityTags = "entity_tags";

    private static readonly RecordSelectable<LoginIdentity> s_selectors = new RecordSelectable<LoginIdentity>()
        .Text(EntityName, static identity => identity.GetVariable(EntityName))
        .Text(EntityId, static identity => identity.GetVariable(EntityId))
        .Text(AccountId, static identity => identity.GetVariable(AccountId))
        .Text(EntityPath, static identity => identity.GetVariable(EntityPath))
        .Field(EntityTags, static identity => identity.Values, new MapSelectable<string>(StringSelectable.Instance));

    /// <summary>The ARNs of the users and roles that may log in. An ARN may end with a wildcard.</summary>
    public IReadOnlyList<string> BoundArns { get; private init; } = [];

    /// <summary>Whether a login also needs an IAM request, which returns the path and the tags of its user or role.</summary>
    public bool HasEntityDetails { get; private init; }

    /// <summary>The keys of the tags that binding rules see.</summary>
    public IReadOnlyList<string> Tags { get; private init; } = [];

    /// <summary>The value that a login must have signed in <see cref="AwsBearerToken.ServerIdHeader"/>; empty if none is needed.</summary>
    public string ServerId { get; private init; } = "";

    public long MaxRetries { get; private init; }

    /// <summary>Empty for AWS's public endpoints.</summary>
    public string StsEndpoint { get; private init; } = "";

    /// <inheritdoc cref="StsEndpoint"/>
    public string IamEndpoint { get; private init; } = "";

    /// <summary>The headers that a login may have besides those that AWS's SDKs send.</summary>
    public IReadOnlyList<string> AllowedHeaders { get; private init; } = [];

    public LoginTerms Terms => new([.. CreateIdentity(new AwsPrincipal()).Variables.Select(static pair => pair.Key)], s_selectors);

    /// <summary>Decodes the configuration. On failure, returns null and sets the error message.</summary>
    public static AwsIamSettings? Read(FreeMap? config, out string error)
    {
        var settings = new MethodSettings(config);
        var read = new AwsIamSettings
        {
            BoundArns = settings.Texts("BoundIAMPrincipalARNs"),
            HasEntityDetails = settings.Flag("EnableIAMEntityDetails"),
            Tags = [.. settings.Texts("IAMEntityTags").Distinct()],
            ServerId = settings.Text("ServerIDHeaderValue"),
            MaxRetries = settings.Number("MaxRetries"),
            StsEndpoint = settings.Text("STSEndpoint"),
            IamEndpoint = settings.Text("IAMEndpoint"),
            AllowedHeaders = settings.Texts("AllowedSTSHeaderValues"),
        };
        // Some Consul versions accept this key. It has no effect, because the login's signature determines the region.
        _ = settings.Text("STSRegion");
        error = settings.Finish() ?? "";
        return error.Length == 0 ? read : null;
    }

    /// <summary>Returns an error message, or null if the settings are valid.</summary>
    public string? Check()
    {
        if (BoundArns.Count == 0) return "BoundIAMPrincipalARNs is required and must have at least 1 entry";
        foreach (string arn in BoundArns)
        {
            int wildcard = arn.IndexOf('*', StringComparison.Ordinal);
            if (wildcard >= 0 && !HasEntityDetails) return "must set EnableIAMEntityDetails=true to use wildcards in BoundIAMPrincipalARNs";
            if (wildcard >= 0 && wildcard < arn.Length - 1) return "only one wildcard is allowed at the end of the bound IAM principal ARN";
            if (arn.Split(':', 6) is not ["arn", _, "iam" or "sts", _, _, _]) return $"invalid principal ARN: {GoText.Quote(arn)}";
        }

        if (Tags.Count > 0 && !HasEntityDetails) return "must set EnableIAMEntityDetails=true to use IAMEntityTags";
        return AwsEndpoint.Check("STSEndpoint", StsEndpoint) ?? AwsEndpoint.Check("IAMEndpoint", IamEndpoint);
    }

    public bool IsTrusted(string arn) =>
        BoundArns.Any(bound => bound is [.. var prefix, '*'] ? arn.StartsWith(prefix, StringComparison.Ordinal) : arn == bound);

    /// <summary>Returns what binding rules see of a principal. A configured tag that the principal lacks is empty.</summary>
    public LoginIdentity CreateIdentity(AwsPrincipal principal)
    {
        var tags = SortedMap<string>.Create(Tags.Select(key => KeyValuePair.Create(key, principal.Tags.GetValueOrDefault(key, ""))));
        List<KeyValuePair<string, string>> variables =
            [new(EntityName, principal.Name), new(EntityId, principal.Id), new(AccountId, principal.Account)];
        if (HasEntityDetails) variables.Add(new(EntityPath, principal.Path));
        variables.AddRange(tags.Select(static tag => KeyValuePair.Create($"{EntityTags}.{tag.Key}", tag.Value)));
        return new LoginIdentity { Values = tags, Variables = SortedMap<string>.Create(variables) };
    }
}
