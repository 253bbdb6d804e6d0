using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule read</c></summary>
internal sealed class BindingRuleReadCommand : AclCommand
{
    private readonly Flag<string> _id;

    public BindingRuleReadCommand()
        : base(AclKind.BindingRule, "read")
    {
        _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");
        AddOutputFlags();
    }

    public override string Synopsis => "Prints one binding rule";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule read -id ID [options]

          Shows a binding rule.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => _id.Value.Length == 0
        ? Task.FromResult(context.Fail("Must specify the -id parameter."))
        : WithIdAsync(
            context, _id.Value, name: "", async (client, id) => PrintRead(context, await client.GetAsync(Kind.GetPath(id)), "ID", id));
}
