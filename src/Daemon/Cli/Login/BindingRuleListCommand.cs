using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule list</c></summary>
internal sealed class BindingRuleListCommand : AclCommand
{
    private readonly Flag<string> _method;

    public BindingRuleListCommand()
        : base(AclKind.BindingRule, "list")
    {
        _method = Flags.String("method", "Only list the rules of the auth method with this name.");
        AddOutputFlags();
    }

    public override string Synopsis => "Prints the binding rules";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule list [options]

          Lists all binding rules, or those of one auth method.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) =>
        ListAsync(context, new QueryText().AddIf(_method.Value.Length > 0, "authmethod", _method.Value));
}
