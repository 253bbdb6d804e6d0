using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule create</c></summary>
internal sealed class BindingRuleCreateCommand : AclCommand
{
    private readonly Flag<string> _method;
    private readonly BindingRuleFlags _rule;

    public BindingRuleCreateCommand()
        : base(AclKind.BindingRule, "create")
    {
        _method = Flags.String("method", "Name of the auth method that the rule is for. Required.");
        _rule = new BindingRuleFlags(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Grants permissions to an auth method's users";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule create -method NAME -bind-name NAME [options]

          Creates a binding rule, which grants a role, policy or identity to the users
          of an auth method who match a selector.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_method.Value.Length == 0) return FailWithHelp(context, "Missing required '-method' flag");
        if (_rule.Missing is { } missing) return FailWithHelp(context, missing);
        if (_rule.Invalid is { } invalid) return context.Fail(invalid);
        AclBindingRule rule = _rule.Apply(new AclBindingRule { AuthMethod = _method.Value, BindType = _rule.Type });
        using ByteArrayContent body = Body(rule, RecordJson.Write, JsonLayout.Compact);
        return await WithClientAsync(
            context, async client => Print(context, await client.PutAsync(Kind.Path, body: body), "Failed to create new binding rule: "));
    }
}
