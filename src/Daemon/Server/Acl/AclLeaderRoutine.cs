using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// The leader routine for ACLs. In the primary datacenter, it creates the built-in policy and tokens, and upgrades legacy tokens. In every
/// datacenter, it reaps expired tokens. Used only by the leader loop.
/// </summary>
internal sealed class AclLeaderRoutine(AclContext acl, AclConfig config, ILogger logger) : ILeaderRoutine
{
    private const string ManagementPolicyName = "global-management";

    private readonly BackgroundTask _task = new("ACL token maintenance", acl.Server.Time, logger);
    private volatile string _masterToken = config.Tokens.Master;

    /// <summary>Replaces the management token for later elections. Thread safe.</summary>
    public void Reload(AclConfig next) => _masterToken = next.Tokens.Master;

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        PrimaryRouting routing = acl.Routing;
        if (!routing.IsEnabled) return null;
        string? error = routing.IsPrimary ? await InitializeAsync() : await RemoveHiddenAsync();
        if (error is not null) return error;
        var expired = new ExpiredTokens(acl, logger);
        _task.Start(routing.IsPrimary ? [new TokenRenewal(acl, logger).RunAsync, expired.RunAsync] : [expired.RunAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async ValueTask<string?> InitializeAsync()
    {
        AclLog.Initializing(logger);
        if (await StorePolicyAsync() is { } noPolicy) return "failed to create global-management policy: " + noPolicy;
        if (acl.Server.Config.ApiVersion.CreatesReadOnlyPolicy && await StoreReadOnlyPolicyAsync() is { } failed) return failed;
        // The master token bootstraps ACLs, so it comes second: if leadership is lost in between, the next leader completes the work.
        if (await new InitialTokens(acl, logger).StoreAsync(config) is { } noTokens) return "failed to create initial tokens: " + noTokens;
        var created = new CreationRecord(acl.State, SystemMetadataEntry.CreatedManagementTokens);
        if (_masterToken is { Length: > 0 } master && await StoreMasterOnceAsync(master, created) is { } noMaster)
            return "failed to create master token: " + noMaster;
        if (await StoreAnonymousAsync() is { } noAnonymous) return "failed to create anonymous token: " + noAnonymous;
        // A leader with another secret may have created a token without recording it, because it failed or runs an older version.
        foreach (AclToken token in acl.State.AclTokens(null).Value.Where(IsInitial)) created.Add(Encoding.UTF8.GetBytes(token.SecretId));
        return await created.SaveAsync(acl.Commands);

        static bool IsInitial(AclToken token) =>
            token.Description == ApiVersion.V110.InitialTokenDescription || token.Description == ApiVersion.V121.InitialTokenDescription;
    }

    /// <summary>
    /// Creates or repairs the global-management policy. It keeps any name that operators gave it, but always has the built-in rules. If
    /// another policy has the default name, it is named by its ID. It cannot be skipped, because the master token needs it.
    /// </summary>
    private async ValueTask<string?> StorePolicyAsync()
    {
        AclPolicy? stored = acl.State.AclPolicy(AclPolicy.GlobalManagementId, null).Value;
        if (stored?.Rules == AclPolicy.GlobalManagementRules) return null;
        bool isNameFree = acl.State.AclPolicyByName(ManagementPolicyName, null).Value is null;
        var policy = new AclPolicy
        {
            Id = AclPolicy.GlobalManagementId,
            Name = stored?.Name ?? (isNameFree ? ManagementPolicyName : AclPolicy.GlobalManagementId),
            Description = stored?.Description ?? "Builtin Policy that grants unlimited access",
            Rules = AclPolicy.GlobalManagementRules,
        };
        policy = policy with { Hash = AclHash.Compute(policy) };
        if (await acl.ApplyAsync(new AclPolicySetRequest([policy])) is { } error) return error;
        AclLog.PolicyCreated(logger);
        return null;
    }

    private ValueTask<string?> StoreReadOnlyPolicyAsync()
    {
        if (acl.State.AclPolicyByName(ReadOnlyPolicy.Name, null).Value is not { } named) return ReadOnlyPolicy.EnsureAsync(acl);
        if (named.Id != AclPolicy.GlobalReadOnlyId) AclLog.BuiltInNameTaken(logger, ReadOnlyPolicy.Name, named.Id);
        return default;
    }

    private async ValueTask<string?> StoreMasterOnceAsync(string master, CreationRecord created)
    {
        if (UuidText.CheckStrict(master) is not null) AclLog.MasterIsNoUuid(logger);
        byte[] secret = Encoding.UTF8.GetBytes(master);
        if (acl.State.AclTokenBySecret(master, null).Value is null)
        {
            if (created.Contains(secret)) AclLog.MasterDeleted(logger);
            else if (await StoreMasterAsync(master) is { } error) return error;
        }

        created.Add(secret);
        return null;
    }

    private async ValueTask<string?> StoreMasterAsync(string master)
    {
        string description = acl.Server.Config.ApiVersion.InitialTokenDescription;
        AclToken token = AclBootstrapService.ManagementToken(acl.NewTokenId(), master, description, acl.Now);
        // Store the master token as the bootstrap token, so that ACLs cannot be bootstrapped afterwards.
        if (acl.State.AclBootstrapIndex == 0
            && await acl.ApplyAsync(new AclBootstrapRequest(token, ResetIndex: 0)) is null)
        {
            AclLog.MasterBootstrapped(logger);
            return null;
        }

        if (await acl.ApplyAsync(new AclTokenSetRequest { Tokens = [token] }) is { } error) return error;
        AclLog.MasterCreated(logger);
        return null;
    }

    private async ValueTask<string?> StoreAnonymousAsync()
    {
        if (acl.State.AclTokenBySecret(AclToken.AnonymousSecret, null).Value is not null) return null;
        var token = new AclToken
        {
            AccessorId = AclToken.AnonymousId,
            SecretId = AclToken.AnonymousSecret,
            Description = "Anonymous Token",
            CreateTime = acl.Now,
        };
        token = token with { Hash = AclHash.Compute(token) };
        if (await acl.ApplyAsync(new AclTokenSetRequest { Tokens = [token] }) is { } error) return error;
        AclLog.AnonymousCreated(logger);
        return null;
    }

    /// <summary>
    /// Deletes any token whose secret is the well-known redaction placeholder. Old servers could replicate tokens with a redacted secret.
    /// </summary>
    private async ValueTask<string?> RemoveHiddenAsync()
    {
        if (acl.State.AclTokenBySecret(AclAuthorization.Hidden, null).Value is not { } token) return null;
        if (token.AccessorId == AclToken.AnonymousId)
        {
            // The anonymous token cannot be deleted, so this copy of it loses its permissions instead.
            var empty = new AclToken { AccessorId = token.AccessorId, SecretId = token.SecretId, CreateTime = token.CreateTime };
            return Describe(await acl.ApplyAsync(new AclTokenSetRequest { Tokens = [empty] }));
        }

        return Describe(token.AccessorId.Length > 0
            ? await acl.ApplyAsync(new AclTokenDeleteRequest([token.AccessorId]))
            : await acl.ApplyAsync(new LegacyAclRequest { Op = LegacyAclRequest.Delete, Acl = new LegacyAcl { Id = token.SecretId } }));

        static string? Describe(string? error) => error is null ? null : "failed to remove token with a redacted secret: " + error;
    }
}
