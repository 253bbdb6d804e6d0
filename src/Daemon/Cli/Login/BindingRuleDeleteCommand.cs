using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule delete</c></summary>
internal sealed class BindingRuleDeleteCommand : AclCommand
{
    private readonly Flag<string> _id;

    public BindingRuleDeleteCommand()
        : base(AclKind.BindingRule, "delete") => _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");

    public override string Synopsis => "Removes one binding rule";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule delete -id ID [options]

          Deletes a binding rule. Existing tokens keep the permissions that it granted.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => _id.Value.Length == 0
        ? Task.FromResult(context.Fail("Must specify the -id parameter"))
        : WithIdAsync(context, _id.Value, name: "", (client, id) => DeleteAsync(context, client, id));
}
