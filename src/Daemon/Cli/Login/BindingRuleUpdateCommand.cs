using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule update</c></summary>
internal sealed class BindingRuleUpdateCommand : BindingRuleCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<bool> _noMerge;
    private readonly BindingRuleFlags _rule;

    public BindingRuleUpdateCommand()
    {
        _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");
        _noMerge = Flags.Bool("no-merge", "Reset all unspecified fields except the ID and auth method.");
        _rule = new BindingRuleFlags(Flags);
    }

    public override string Name => "acl binding-rule update";

    public override string Synopsis => "Update an ACL binding rule";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule update -id ID [options]

          Updates a binding rule. Unspecified fields keep their current values.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0) return context.Fail("Cannot update a binding rule without specifying the -id parameter");
        if (_noMerge.Value && _rule.Missing is { } missing) return FailWithHelp(context, missing);
        if (_rule.Invalid is { } invalid) return context.Fail(invalid);
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        (string? id, string error) = await FindAsync(client, _id.Value);
        if (id is null) return context.Fail(error);
        Reply found = await client.GetAsync(PathOf(id));
        if (found.Status == 404) return context.Fail($"Binding rule not found with ID {GoText.Quote(id)}");
        if (!found.TryRead(Read, out AclBindingRule? present, out error))
            return context.Fail($"Error when retrieving current binding rule: {error}");
        if (_noMerge.Value) present = new AclBindingRule { Id = id, AuthMethod = present.AuthMethod, BindType = _rule.Type };
        using ByteArrayContent body = Body(_rule.Apply(present));
        return Show(context, await client.PutAsync(PathOf(id), body: body), $"Error updating binding rule {GoText.Quote(id)}", Write);
    }

    private static AclBindingRule Read(JsonElement root)
    {
        var fields = new JsonFields(root, "api.ACLBindingRule").Lenient();
        AclBindingRule rule = RecordInput.AclBindingRule(fields);
        return fields.Finish() is { } error ? throw new UnexpectedShapeException(error) : rule;
    }
}
