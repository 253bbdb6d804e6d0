using System.Text.Json;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule update</c></summary>
internal sealed class BindingRuleUpdateCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<bool> _noMerge;
    private readonly BindingRuleFlags _rule;

    public BindingRuleUpdateCommand()
        : base(AclKind.BindingRule, "update")
    {
        _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");
        _noMerge = Flags.Bool("no-merge", "Reset all unspecified fields except the ID and auth method.");
        _rule = new BindingRuleFlags(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Changes whom a binding rule matches or what it grants";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule update -id ID [options]

          Updates a binding rule. Unspecified fields keep their current values.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0) return context.Fail("Cannot update a binding rule without specifying the -id parameter");
        if (_noMerge.Value && _rule.Missing is { } missing) return FailWithHelp(context, missing);
        if (_rule.Invalid is { } invalid) return context.Fail(invalid);
        return await WithIdAsync(context, _id.Value, name: "", async (client, id) =>
        {
            Reply found = await client.GetAsync(Kind.GetPath(id));
            if (found.Status == 404) return FailNotFound(context, "ID", id);
            if (!found.TryRead(Read, out AclBindingRule? present, out string error))
                return context.Fail($"Error when retrieving current binding rule: {error}");
            if (_noMerge.Value) present = new AclBindingRule { Id = id, AuthMethod = present.AuthMethod, BindType = _rule.Type };
            return await UpdateAsync(context, client, id, Body(_rule.Apply(present), RecordJson.Write, JsonLayout.Compact));
        });
    }

    private static AclBindingRule Read(JsonElement root) => AclText.Read(root, RecordInput.AclBindingRule, "api.ACLBindingRule");
}
