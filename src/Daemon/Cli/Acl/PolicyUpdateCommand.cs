using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl policy update</c>: updates the specified fields and leaves the others unchanged.</summary>
internal sealed class PolicyUpdateCommand : AclCommand
{
    private readonly PolicyFlags _policy;
    private readonly Flag<string> _id;
    private readonly Flag<bool> _noMerge;

    public PolicyUpdateCommand()
        : base(AclKind.Policy, "update")
    {
        _policy = new PolicyFlags(Flags);
        _id = Flags.String("id", "Selects the policy by its ID, or by an unambiguous start of it.");
        _noMerge = Flags.Bool("no-merge", "Clears every field whose flag is omitted. The policy keeps only its ID.");
        AddOutputFlags();
    }

    public override string Synopsis => "Changes a policy's rules or other fields";

    /// <summary>Without rules, an argument after the description may be the file that has them.</summary>
    protected override string[] TextFlags => _policy.Rules.IsSet ? base.TextFlags : [];

    protected override string Usage => """
        Usage: consul-fast acl policy update [options]

          Changes the policy that -id or -name selects, and prints the result. With both
          flags, it renames the policy. Each flag replaces its whole field, so -rules
          must contain all rules. The other fields keep their values.

              $ consul-fast acl policy update -name shop-config -rules @shop.hcl
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0 && _policy.Name.Value.Length == 0)
            return Task.FromResult(context.Fail("Must specify either the -id or -name parameters"));
        return WithIdAsync(context, _id.Value, _policy.Name.Value, async (client, id) =>
        {
            (string rules, string? unread) = await TextInput.ReadRulesAsync(_policy.Rules.Value, context);
            if (unread is not null) return context.Fail($"Error loading data source: {unread}");
            AclPolicy? present = new();
            if (!_noMerge.Value)
            {
                Reply reply = await client.GetAsync(Kind.GetPath(id));
                if (!reply.TryRead(static root => AclText.Read(root, RecordInput.AclPolicy), out present, out string error))
                    return context.Fail($"Error reading policy \"{id}\": {error}");
            }

            var policy = new AclPolicy
            {
                Id = id,
                Name = IsSpecified(_policy.Name) ? _policy.Name.Value : present.Name,
                Description = IsSpecified(_policy.Description) ? _policy.Description.Value : present.Description,
                Rules = IsSpecified(_policy.Rules) ? rules : present.Rules,
                Datacenters = IsSpecified(_policy.Datacenters) ? _policy.Datacenters.Value : present.Datacenters,
            };
            return await UpdateAsync(context, client, id, Body(policy, RecordJson.Write));
        });
    }

    private bool IsSpecified(Flag flag) => flag.IsSet || _noMerge.Value;
}
