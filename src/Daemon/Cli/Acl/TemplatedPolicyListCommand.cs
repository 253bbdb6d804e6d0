namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl templated-policy list</c>.</summary>
internal sealed class TemplatedPolicyListCommand : AclCommand
{
    public TemplatedPolicyListCommand()
        : base(AclKind.Template, "list") => AddOutputFlags(hasMeta: false);

    public override string Synopsis => "Prints all policy templates";

    protected override string Usage => """
        Usage: consul-fast acl templated-policy list [options]

          Lists the names of the templates for templated policies.

              $ consul-fast acl templated-policy list
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => WithClientAsync(
        context,
        async client => Print(context, await client.GetAsync(Kind.ListPath), "Failed to list templated policies: ", isList: true));
}
