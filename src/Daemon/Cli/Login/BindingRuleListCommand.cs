using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule list</c></summary>
internal sealed class BindingRuleListCommand : BindingRuleCommand
{
    private readonly Flag<string> _method;

    public BindingRuleListCommand() => _method = Flags.String("method", "Only list the rules of the auth method with this name.");

    public override string Name => "acl binding-rule list";

    public override string Synopsis => "Lists ACL binding rules";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule list [options]

          Lists all binding rules, or those of one auth method.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        QueryText query = new QueryText().AddIf(_method.Value.Length > 0, "authmethod", _method.Value);
        return Show(context, await client.GetAsync(ListPath, query), "Failed to retrieve the binding rule list", WriteList);
    }

    private static void WriteList(TextWriter output, JsonElement rules, bool hasIndexes)
    {
        foreach (JsonElement rule in rules.Items())
        {
            output.WriteLine($"{rule.Text("ID")}:");
            WriteFields(output, rule, hasIndexes, "   ");
        }
    }
}
