using System.Globalization;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>Generates random ACL commands, some of them invalid. Uses a small set of names so that commands collide.</summary>
internal sealed class RandomAcl(Random random, StateModel model)
{
    private const int Ids = 5;

    private static readonly string[] s_names = ["", "ops", "Ops", "web", "WEB", "a \"b\"", "été", "ÉTÉ"];

    public void Next()
    {
        switch (random.Next(16))
        {
            case < 4:
                var tokens = new AclTokenSetRequest
                {
                    Tokens = Some(Token),
                    Cas = Rarely(),
                    AllowMissingLinks = Often(),
                    ProhibitUnprivileged = Rarely(),
                    FromReplication = Rarely(),
                };
                model.Apply(CommandType.AclTokenSet, tokens, AclTokenSetRequestCodec.Write);
                break;
            case 4:
                model.Apply(CommandType.AclTokenDelete, new AclTokenDeleteRequest(Some(Id)), AclTokenDeleteRequestCodec.Write);
                break;
            case 5:
                model.Apply(
                    CommandType.AclBootstrap, new AclBootstrapRequest(Token(), (ulong)random.Next((int)model.Index)), AclBootstrapRequestCodec.Write);
                break;
            case 6 or 7:
                model.Apply(CommandType.AclPolicySet, new AclPolicySetRequest(Some(Policy)), AclPolicySetRequestCodec.Write);
                break;
            case 8:
                model.Apply(CommandType.AclPolicyDelete, new AclPolicyDeleteRequest(Some(Id)), AclPolicyDeleteRequestCodec.Write);
                break;
            case 9:
                model.Apply(CommandType.AclRoleSet, new AclRoleSetRequest(Some(Role), Often()), AclRoleSetRequestCodec.Write);
                break;
            case 10:
                model.Apply(CommandType.AclRoleDelete, new AclRoleDeleteRequest(Some(Id)), AclRoleDeleteRequestCodec.Write);
                break;
            case 11:
                model.Apply(CommandType.AclBindingRuleSet, new AclBindingRuleSetRequest(Some(Rule)), AclBindingRuleSetRequestCodec.Write);
                break;
            case 12:
                model.Apply(
                    CommandType.AclBindingRuleDelete, new AclBindingRuleDeleteRequest(Some(Id)), AclBindingRuleDeleteRequestCodec.Write);
                break;
            case 13:
                model.Apply(CommandType.AclAuthMethodSet, new AclAuthMethodSetRequest(Some(Method)), AclAuthMethodSetRequestCodec.Write);
                break;
            case 14 when Rarely():
                model.Apply(
                    CommandType.AclAuthMethodDelete, new AclAuthMethodDeleteRequest(Some(Name)), AclAuthMethodDeleteRequestCodec.Write);
                break;
            default:
                var legacy = new LegacyAclRequest { Op = One("set", "force-set", "delete", "bootstrap-init", "bootstrap-now", "x"), Acl = Legacy() };
                model.Apply(CommandType.AclLegacy, legacy, LegacyAclRequestCodec.Write);
                break;
        }
    }

    private AclToken Token() => new()
    {
        AccessorId = Id(),
        SecretId = Secret(),
        Description = Name(),
        Policies = Some(Link),
        Roles = Some(Link),
        ServiceIdentities = Some(Service),
        NodeIdentities = Some(Node),
        Type = One("", "", "management", "client"),
        Local = Rarely(),
        AuthMethod = Rarely() ? Name() : "",
        ExpirationTime = Rarely() ? Time() : null,
        CreateTime = Time(),
        Hash = Often() ? null : [1, 2, 3],
        ModifyIndex = Rarely() ? (ulong)random.Next((int)model.Index + 1) : 0,
    };

    private AclPolicy Policy()
    {
        bool isBuiltIn = Rarely();
        return new AclPolicy
        {
            Id = isBuiltIn ? AclPolicy.GlobalManagementId : Id(),
            Name = Name(),
            Description = Name(),
            Rules = isBuiltIn && Often() ? AclPolicy.GlobalManagementRules : "key \"\" { policy = \"read\" }",
            Datacenters = Some(Name),
            Hash = Often() ? null : [4],
        };
    }

    private AclRole Role() => new()
    {
        Id = Id(),
        Name = Name(),
        Policies = Some(Link),
        ServiceIdentities = Some(Service),
        NodeIdentities = Some(Node),
    };

    private AclBindingRule Rule() => new() { Id = Id(), AuthMethod = Name(), Selector = "a==b", BindType = "service", BindName = "web" };

    private AclAuthMethod Method() => new()
    {
        Name = Name(),
        Type = One("jwt", "jwt", "jwt", ""),
        MaxTokenTtlNs = random.NextInt64(),
        TokenLocality = One("", "local", "global"),
        Config = Often() ? new FreeMap([new("Keys", new List<object?> { "a", true, null, 1.5, 7ul, -7L }), new("Map", new FreeMap([]))]) : null,
    };

    private LegacyAcl Legacy() => new() { Id = Secret(), Name = Name(), Type = One("", "client", "management"), Rules = One("", "key \"\" {}") };

    private AclLink Link() => new(Id(), Name());

    private AclServiceIdentity Service() => new(Name(), Some(Name));

    private AclNodeIdentity Node() => new(Name(), One("dc1", "dc1", "dc1", ""));

    private GoTime Time() => new(63_000_000_000 + random.Next(1000), random.Next(1_000_000_000), Often() ? null : 3600);

    private string Name() => s_names[Often() ? random.Next(1, s_names.Length) : 0];

    private string Secret() => Rarely() ? "" : One("anonymous", "s1", "s2", "s3", "S3");

    private string Id() => random.Next(20) switch
    {
        0 => "",
        1 => "zz",
        2 => "0000000g-0000-0000-0000-000000000007",
        3 => AclToken.AnonymousId,
        4 => AclPolicy.GlobalManagementId,
        5 => $"AAAAAAAA-0000-0000-0000-{random.Next(Ids).ToString("d12", CultureInfo.InvariantCulture)}",
        _ => $"aaaaaaaa-0000-0000-0000-{random.Next(Ids).ToString("d12", CultureInfo.InvariantCulture)}",
    };

    /// <summary>Returns null, an empty array, or up to two items.</summary>
    private T[]? Some<T>(Func<T> make) => random.Next(6) switch
    {
        0 => null,
        1 => [],
        5 => [make(), make()],
        _ => [make()],
    };

    private string One(params string[] texts) => texts[random.Next(texts.Length)];

    private bool Rarely() => random.Next(8) == 0;

    private bool Often() => random.Next(5) > 0;
}
