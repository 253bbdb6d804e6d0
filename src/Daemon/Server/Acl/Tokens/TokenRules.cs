using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Validates a token before it is stored, in a fixed order, and fills in its generated fields.</summary>
/// <param name="newId">Generates an ID that no token uses.</param>
/// <param name="now">The current time, used as a new token's creation time.</param>
internal sealed class TokenRules(ClusterState state, Func<string> newId, GoTime now)
{
    private static readonly long s_expiryMin = GoDuration.ToNanoseconds(TimeSpan.FromMinutes(1));
    private static readonly long s_expiryMax = GoDuration.ToNanoseconds(TimeSpan.FromHours(24));

    /// <param name="token">On input, the token from the request. On output, the token to store.</param>
    /// <param name="isNew">Whether to create the token even if it already has an accessor ID.</param>
    /// <param name="isLogin">Whether the token is created by a login.</param>
    /// <returns>An error message, or null if the token can be stored.</returns>
    public string? Complete(ref AclToken token, bool isNew, bool isLogin)
    {
        if (token.AccessorId.Length > 0 && UuidText.Check(token.AccessorId) is { } malformed)
            return $"Failed acl token lookup by accessor: failed acl token lookup: index error: {malformed}";
        string? error = isNew || token.AccessorId.Length == 0 ? Create(ref token, isLogin) : Update(ref token);
        return error ?? Link(ref token);
    }

    private string? Create(ref AclToken token, bool isLogin)
    {
        if (CheckId(state, token.AccessorId, "AccessorID") is { } badAccessor) return badAccessor;
        string accessor = token.AccessorId.Length > 0 ? token.AccessorId : newId();
        if (CheckId(state, token.SecretId, "SecretID") is { } badSecret) return badSecret;
        if (isLogin && token.AuthMethod.Length == 0) return "AuthMethod field is required during Login";
        if (!isLogin && token.AuthMethod.Length > 0) return "AuthMethod field is disallowed outside of Login";
        GoTime? expiry = token.Expires ? token.ExpirationTime : null;
        if (token.ExpirationTtlNs != 0)
        {
            if (token.ExpirationTtlNs < 0) return $"Token Expiration TTL '{GoDuration.Format(token.ExpirationTtlNs)}' should be > 0";
            if (token.Expires) return "Token Expiration TTL and Expiration Time cannot both be set";
            expiry = now.AddNanoseconds(token.ExpirationTtlNs);
        }

        if (expiry is { } end && CheckExpiry(end) is { } badExpiry) return badExpiry;
        token = token with
        {
            AccessorId = accessor,
            SecretId = token.SecretId.Length > 0 ? token.SecretId : newId(),
            CreateTime = now,
            ExpirationTime = expiry,
            ExpirationTtlNs = 0,
        };
        return null;
    }

    /// <summary>Validates a caller-supplied ID, which must not be in use as either an accessor ID or a secret ID.</summary>
    public static string? CheckId(ClusterState state, string id, string name)
    {
        if (id.Length == 0) return null;
        if (UuidText.CheckStrict(id) is not null) return $"Invalid Token: {name} is not a valid UUID";
        if (AclContext.IsTokenId(state, id)) return $"Invalid Token: {name} is already in use";
        return AclNames.IsReserved(id)
            ? $"Invalid Token: UUIDs with the prefix {GoText.Quote(AclNames.ReservedPrefix)} are reserved" : null;
    }

    private string? CheckExpiry(GoTime end)
    {
        if (end.IsBefore(now)) return "ExpirationTime cannot be before CreateTime";
        long left = end.NanosecondsSince(now);
        if (left > s_expiryMax)
            return $"ExpirationTime cannot be more than {GoDuration.Format(s_expiryMax)} in the future (was {GoDuration.Format(left)})";
        return left < s_expiryMin
            ? $"ExpirationTime cannot be less than {GoDuration.Format(s_expiryMin)} in the future (was {GoDuration.Format(left)})" : null;
    }

    /// <summary>Validates an update. The secret, locality, auth method and expiration time are immutable.</summary>
    private string? Update(ref AclToken token)
    {
        string accessor = token.AccessorId;
        if (UuidText.CheckStrict(accessor) is not null) return "AccessorID is not a valid UUID";
        if (AccessErrors.IsReserved(token.SecretId)) return AccessErrors.PermissionDenied + ": Cannot modify root ACL";
        AclToken? stored = state.AclTokenByAccessor(accessor, null).Value;
        if (stored is null || stored.HasExpired(now)) return $"Cannot find token {GoText.Quote(accessor)}";
        if (token.SecretId.Length > 0 && token.SecretId != stored.SecretId) return "Changing a tokens SecretID is not permitted";
        if (token.Local != stored.Local) return $"cannot toggle local mode of {accessor}";
        if (token.AuthMethod.Length > 0 && token.AuthMethod != stored.AuthMethod) return $"Cannot change AuthMethod of {accessor}";
        bool sameExpiry = !token.Expires || (stored.Expires && token.ExpirationTime!.Value.IsSameMoment(stored.ExpirationTime!.Value));
        if (token.ExpirationTtlNs != 0 || !sameExpiry) return $"Cannot change expiration time of {accessor}";
        token = token with
        {
            SecretId = stored.SecretId,
            AuthMethod = stored.AuthMethod,
            ExpirationTime = stored.ExpirationTime,
            CreateTime = stored.CreateTime,
        };
        return null;
    }

    private string? Link(ref AclToken token)
    {
        var links = new AclLinkRules(state, "token");
        if (links.Policies(token.Policies, checkIds: true, out IReadOnlyList<AclLink>? policies) is { } noPolicy) return noPolicy;
        if (links.Roles(token.Roles, out IReadOnlyList<AclLink>? roles) is { } noRole) return noRole;
        if (links.Services(token.ServiceIdentities, token.Local, out IReadOnlyList<AclServiceIdentity>? services) is { } noService)
            return noService;
        if (links.Nodes(token.NodeIdentities, out IReadOnlyList<AclNodeIdentity>? nodes) is { } noNode) return noNode;
        if (TemplatedPolicyRules.CheckAll(token.TemplatedPolicies) is { } invalid) return invalid;
        if (token.Rules.Length > 0) return "Rules cannot be specified for this token";
        if (token.Type.Length > 0) return "Type cannot be specified for this token";
        token = token with
        {
            Policies = policies,
            Roles = roles,
            ServiceIdentities = services,
            NodeIdentities = nodes,
            TemplatedPolicies = TemplatedPolicyRules.Normalize(token.TemplatedPolicies),
            CreateIndex = 0,
            ModifyIndex = 0,
        };
        token = token with { Hash = AclHash.Compute(token) };
        return null;
    }
}
