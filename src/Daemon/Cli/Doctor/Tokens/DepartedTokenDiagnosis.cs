using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Counts the tokens that <c>auto_config</c> has created for hosts that are gone. Nothing deletes them.</summary>
internal sealed class DepartedTokenDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    public async Task RunAsync()
    {
        if (!diagnosis.IsSelected(Areas.Acls)) return;
        Reply reply = await client.GetAsync("/v1/acl/tokens");

        // The other checks of this area need no acl:read.
        if (reply.Status == 403) return;
        if (!reply.TryRead(ReadEnrolledNodes, out string[]? enrolled, out string error))
        {
            diagnosis.MarkUnknown([Areas.Acls], error);
            return;
        }

        if (enrolled.Length == 0) return;
        reply = await client.GetAsync("/v1/catalog/nodes");
        if (!reply.TryRead(static root => root.Items().Select(static node => node.Text("Node")).ToArray(), out string[]? nodes, out error))
        {
            diagnosis.MarkUnknown([Areas.Acls], error);
            return;
        }

        HashSet<string> present = new(nodes, StringComparer.OrdinalIgnoreCase);
        string[] departed = Array.FindAll(enrolled, node => !present.Contains(node));
        if (departed.Length == 0 || reply.IsFilteredByAcls) return;
        diagnosis.AddAdvisory(
            Areas.Acls,
            $"auto_config has left {departed.Length} valid {(departed.Length == 1 ? "token" : "tokens")} for hosts that are not in the "
            + $"catalog: {NameList.Format([.. departed.Distinct()])}. Delete those of hosts that will not return",
            remedies.FormatForDatacenter("acl token list"));
    }

    /// <summary>Returns the node of each token from <c>auto_config</c>.</summary>
    private static string[] ReadEnrolledNodes(JsonElement tokens) =>
    [
        .. from token in tokens.Items()
           from node in token.Items("NodeIdentities").Select(static identity => identity.Text("NodeName"))
           where token.Text("Description") == InitialTokenRules.DescribeAutoConfigToken(node)
           select node,
    ];
}
