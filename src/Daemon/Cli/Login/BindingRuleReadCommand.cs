using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule read</c></summary>
internal sealed class BindingRuleReadCommand : BindingRuleCommand
{
    private readonly Flag<string> _id;

    public BindingRuleReadCommand() => _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");

    public override string Name => "acl binding-rule read";

    public override string Synopsis => "Read an ACL binding rule";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule read -id ID [options]

          Shows a binding rule.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0) return context.Fail("Must specify the -id parameter.");
        if (RefusesFormat(context)) return ExitCode.Error;
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        (string? id, string error) = await FindAsync(client, _id.Value);
        if (id is null) return context.Fail(error);
        Reply reply = await client.GetAsync(PathOf(id));
        return reply.Status == 404
            ? context.Fail($"Binding rule not found with ID {GoText.Quote(id)}")
            : Show(context, reply, $"Error reading binding rule {GoText.Quote(id)}", Write);
    }
}
