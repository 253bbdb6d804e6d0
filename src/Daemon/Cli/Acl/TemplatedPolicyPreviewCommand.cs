using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl templated-policy preview</c>, which prints a policy.</summary>
internal sealed class TemplatedPolicyPreviewCommand : AclCommand
{
    private readonly TemplatedPolicyFlags _templated;

    public TemplatedPolicyPreviewCommand()
        : base(AclKind.Policy with { Word = AclKind.Template.Word }, "preview")
    {
        _templated = TemplatedPolicyFlags.ForPreview(Flags);
        AddOutputFlags(hasMeta: false);
    }

    public override string Synopsis => "Prints the rules that a template yields";

    protected override string Usage => """
        Usage: consul-fast acl templated-policy preview [options]

          Prints the policy that a template and its variables stand for.

              $ consul-fast acl templated-policy preview -name builtin/node \
                  -var name:web-1
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_templated.Apply(null, out IReadOnlyList<AclTemplatedPolicy>? policies) is { } error)
            return Task.FromResult(context.Fail(error));
        if (policies is not [var policy]) return Task.FromResult(context.Fail("Must specify one templated policy, with -name or -file"));
        return WithClientAsync(context, async client =>
        {
            string path = $"{AclKind.Template.Path}/preview/{QueryText.EscapePath(policy.TemplateName)}";
            using ByteArrayContent body = Body(new AclTemplateVariables { Name = policy.Variable }, RecordJson.Write);
            return Print(context, await client.SendAsync(HttpMethod.Post, path, null, body), "Failed to preview the templated policy: ");
        });
    }
}
