using System.Buffers.Binary;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Writes and deletes tokens. Methods that can fail return an error message, or null on success.</summary>
internal static class AclTokenWriter
{
    private const string UnixEpoch = "token expiration time cannot be before the unix epoch: ";

    private static readonly long s_epochSeconds = DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerSecond;

    /// <param name="options">The request's options, such as CAS and link validation.</param>
    /// <param name="isLegacy">The token is a legacy token and has no accessor ID yet.</param>
    public static string? Set(StateEdit edit, ulong index, AclToken token, AclTokenSetRequest options, bool isLegacy = false)
    {
        if (token.SecretId.Length == 0) return "Missing ACL Token SecretID";
        if (!isLegacy && token.AccessorId.Length == 0) return "Missing ACL Token AccessorID";
        if (options.FromReplication && token.Local) return "Cannot replicate local tokens";
        bool isByAccessor = edit.Rules.FindsTokensByAccessor && UuidText.Check(token.AccessorId) is null;
        AclToken? stored = isByAccessor
            ? edit.Get(AclTables.TokensByAccessor, RowKey.FromUuid(token.AccessorId))
            : edit.Get(AclTables.Tokens, RowKey.FromText(token.SecretId));
        if (options.Cas && !IsExpected(token.ModifyIndex, stored)) return null;
        if (isLegacy && stored is not null)
        {
            if (stored.IsCurrent) return "failed inserting acl token: cannot use legacy endpoint to modify a non-legacy token";
            token = token with { AccessorId = stored.AccessorId };
        }

        if (AclLinks.ResolvePolicies(edit, "Token", token.Policies, options.AllowMissingLinks, out AclLinks policies) is { } noPolicy)
            return noPolicy;
        if (AclLinks.ResolveRoles(edit, token.Roles, options.AllowMissingLinks, out AclLinks roles) is { } noRole) return noRole;
        if (token.AuthMethod.Length > 0 && !options.FromReplication && AclLoginWriter.FindMethod(edit, token.AuthMethod) is null)
            return $"No such auth method with Name: {token.AuthMethod}";
        if (AclLinks.Check("Token", token.ServiceIdentities, token.NodeIdentities) is { } nameless) return nameless;
        bool allowsNothing = policies.Found + roles.Found == 0 && !token.HasSyntheticPolicies;
        if (options.ProhibitUnprivileged && allowsNothing) return "Token has no privileges";
        if (stored is { AccessorId.Length: > 0 } && stored.AccessorId != token.AccessorId)
            return "The ACL Token AccessorID field is immutable";
        if (isByAccessor && stored is not null && stored.SecretId != token.SecretId) return "The ACL Token SecretID field is immutable";
        token = token with
        {
            Policies = policies.Links,
            Roles = roles.Links,
            CreateIndex = stored?.CreateIndex ?? index,
            ModifyIndex = index,
        };
        return Insert(edit, token) is { } error ? $"failed inserting acl token: {error}" : null;
    }

    /// <summary>Stores a token unmodified, except for computing a missing hash.</summary>
    public static string? Insert(StateEdit edit, AclToken token)
    {
        if (token.AccessorId.Length > 0 && UuidText.Check(token.AccessorId) is { } malformed)
            return $"failed to build index 'accessor': {malformed}";
        if (token.Expires && token.ExpirationTime!.Value.Seconds < s_epochSeconds)
            return $"failed to build index 'expires-{(token.Local ? "local" : "global")}': {UnixEpoch}{token.ExpirationTime}";
        token = token with { Hash = token.Hash ?? AclHash.Compute(token) };
        byte[] key = RowKey.FromText(token.SecretId);
        if (edit.Get(AclTables.Tokens, key) is { } replaced) RemoveOtherRows(edit, replaced);
        edit.Set(AclTables.Tokens, key, token);
        if (token.AccessorId.Length > 0) edit.Set(AclTables.TokensByAccessor, RowKey.FromUuid(token.AccessorId), token);
        else edit.Set(AclTables.TokensWithoutAccessor, key, token);
        if (token.Expires) edit.Set(AclTables.TokensByExpiry, ExpiryKey(token), token);
        edit.RaiseIndex(IndexNames.AclTokens, token.ModifyIndex);
        return null;
    }

    public static string? DeleteByAccessor(StateEdit edit, ulong index, string accessor) =>
        UuidText.Check(accessor) is { } malformed
            ? $"failed acl token lookup: index error: {malformed}"
            : Delete(edit, index, edit.Get(AclTables.TokensByAccessor, RowKey.FromUuid(accessor)));

    public static string? DeleteBySecret(StateEdit edit, ulong index, string secret) =>
        Delete(edit, index, edit.Get(AclTables.Tokens, RowKey.FromText(secret)));

    /// <summary>Deletes the tokens created by an auth method's logins whose locality matches the method's current token locality.</summary>
    public static void DeleteOfMethod(StateEdit edit, ulong index, AclAuthMethod method)
    {
        bool areLocal = method.TokenLocality != AclAuthMethod.Global;
        var tokens = new List<AclToken>();
        foreach (ByteMapEntry<AclToken> row in edit.Rows(AclTables.Tokens).WithPrefix([]))
        {
            if (row.Value.AuthMethod == method.Name && row.Value.Local == areLocal) tokens.Add(row.Value);
        }

        foreach (AclToken token in tokens) Remove(edit, index, token);
    }

    /// <param name="index">The expected modify index; 0 if the token must not exist.</param>
    private static bool IsExpected(ulong index, AclToken? stored) => index == 0 ? stored is null : index == stored?.ModifyIndex;

    private static string? Delete(StateEdit edit, ulong index, AclToken? token)
    {
        if (token is null) return null;
        if (token.AccessorId == AclToken.AnonymousId) return "Deletion of the builtin anonymous token is not permitted";
        Remove(edit, index, token);
        return null;
    }

    private static void Remove(StateEdit edit, ulong index, AclToken token)
    {
        edit.Remove(AclTables.Tokens, RowKey.FromText(token.SecretId));
        RemoveOtherRows(edit, token);
        edit.RaiseIndex(IndexNames.AclTokens, index);
    }

    private static void RemoveOtherRows(StateEdit edit, AclToken token)
    {
        if (token.AccessorId.Length > 0) edit.Remove(AclTables.TokensByAccessor, RowKey.FromUuid(token.AccessorId));
        else edit.Remove(AclTables.TokensWithoutAccessor, RowKey.FromText(token.SecretId));
        if (token.Expires) edit.Remove(AclTables.TokensByExpiry, ExpiryKey(token));
    }

    private static byte[] ExpiryKey(AclToken token)
    {
        Span<byte> second = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(second, token.ExpirationTime!.Value.Seconds);
        return [AclTables.Locality(token.Local), .. second, .. RowKey.FromText(token.SecretId)];
    }
}
