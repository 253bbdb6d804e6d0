namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token list</c>, <c>acl policy list</c> and <c>acl role list</c>.</summary>
internal sealed class AclListCommand : AclCommand
{
    public AclListCommand(AclKind kind)
        : base(kind, "list") => AddOutputFlags();

    public override string Synopsis => Kind == AclKind.Token ? "List ACL tokens" : $"Lists ACL {Kind.Plural}";

    protected override string Usage => $"""
        Usage: consul-fast acl {Kind.Word} list [options]

          Lists all the ACL {Kind.Plural}.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => ListAsync(context);
}
