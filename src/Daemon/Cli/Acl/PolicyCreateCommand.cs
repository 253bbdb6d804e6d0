using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl policy create</c>.</summary>
internal sealed class PolicyCreateCommand : AclCommand
{
    private readonly PolicyFlags _policy;
    private readonly Flag<string> _fromToken;
    private readonly Flag<bool> _tokenSecret;

    public PolicyCreateCommand()
        : base(AclKind.Policy, "create")
    {
        _policy = new PolicyFlags(Flags);
        _fromToken = Flags.String("from-token",
            "Takes the rules from the legacy token with this accessor ID, and translates them to the current syntax. Also accepts "
            + "@FILE, or - for standard input. Excludes -rules.");
        _tokenSecret = Flags.Bool("token-secret", "Treats the value of -from-token as the token's secret.");
        AddOutputFlags();
    }

    public override string Synopsis => "Stores a named set of ACL rules";

    /// <summary>Without rules, an argument after the description may be the file that has them.</summary>
    protected override string[] TextFlags => _policy.Rules.IsSet || _fromToken.IsSet ? base.TextFlags : [];

    protected override string Usage => """
        Usage: consul-fast acl policy create -name NAME [options]

          Stores rules under a name, and prints the policy with its new ID. The rules
          take effect once a token or role links to the policy.

              $ consul-fast acl policy create -name shop-config -rules @shop.hcl
              $ consul-fast acl policy create -name read-nodes -valid-datacenter east \
                  -rules 'node_prefix "" { policy = "read" }'
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_policy.Name.Value.Length == 0) return Task.FromResult(FailWithHelp(context, "Missing require '-name' flag"));
        return WithClientAsync(context, async client =>
        {
            (string rules, string? error) = await RulesAsync(client, context);
            if (error is not null) return context.Fail($"Error loading rules: {error}");
            var policy = new AclPolicy
            {
                Name = _policy.Name.Value,
                Description = _policy.Description.Value,
                Datacenters = _policy.Datacenters.Value,
                Rules = rules,
            };
            return Print(context, await client.PutAsync(Kind.Path, body: Body(policy, RecordJson.Write)), "Failed to create new policy: ");
        });
    }

    private async Task<(string Rules, string? Error)> RulesAsync(ConsulClient client, CommandContext context)
    {
        if (_fromToken.Value.Length == 0) return await TextInput.ReadRulesAsync(_policy.Rules.Value, context);
        if (_policy.Rules.Value.Length > 0) return ("", "Cannot specify both -rules and -from-token");
        (string token, string? error) = await TextInput.ReadStringAsync(_fromToken.Value, context);
        if (error is not null) return ("", $"Invalid -from-token value: {error}");
        (string rules, error) = await new LegacyRules(client, Shared.Resolve(context)).ReadAsync(token.Trim(), _tokenSecret.Value);
        if (error is not null) return ("", error);
        return RuleTranslator.TryTranslate(rules, out string translated, out string problem) ? (translated, null) : ("", problem);
    }
}
