using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl binding-rule delete</c></summary>
internal sealed class BindingRuleDeleteCommand : ClientCommand
{
    private readonly Flag<string> _id;

    public BindingRuleDeleteCommand()
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace) =>
        _id = Flags.String("id", "ID of the binding rule, or a unique ID prefix. Required.");

    public override string Name => "acl binding-rule delete";

    public override string Synopsis => "Delete an ACL binding rule";

    protected override string Usage => """
        Usage: consul-fast acl binding-rule delete -id ID [options]

          Deletes a binding rule. Existing tokens keep the permissions that it granted.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0) return context.Fail("Must specify the -id parameter");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        (string? id, string error) = await BindingRuleCommand.FindAsync(client, _id.Value);
        if (id is null) return context.Fail(error);
        Reply reply = await client.DeleteAsync("/v1/acl/binding-rule/" + Uri.EscapeDataString(id), new QueryText());
        if (reply.Error is { } fault) return context.Fail($"Error deleting binding rule {GoText.Quote(id)}: {fault}");
        context.Out.WriteLine($"Binding rule {GoText.Quote(id)} deleted successfully");
        return ExitCode.Success;
    }
}
