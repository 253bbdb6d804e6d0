using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Evaluates authorization requests, which name resources and access levels as the HTTP API does.</summary>
internal static class AclQuestions
{
    /// <param name="answers">The results, in request order.</param>
    /// <returns>The error for an invalid request, or null.</returns>
    public static string? Answer(Authorizer rights, IReadOnlyList<AclQuestion> questions, out IReadOnlyList<AclAnswer> answers)
    {
        var given = new AclAnswer[questions.Count];
        answers = given;
        for (int i = 0; i < given.Length; i++)
        {
            AclQuestion question = questions[i];
            if (!TryAnswer(rights, question, out bool isAllowed, out string fault)) return fault;
            given[i] = new AclAnswer(question.Resource, question.Segment, question.Access, isAllowed);
        }

        return null;
    }

    /// <summary>Parses a resource name from the API. Returns null for an unknown name.</summary>
    public static AccessResource? ResourceOf(string name) => name switch
    {
        "acl" => AccessResource.Acl,
        "agent" => AccessResource.Agent,
        "event" => AccessResource.Event,
        "intention" => AccessResource.Intention,
        "key" => AccessResource.Key,
        "keyring" => AccessResource.Keyring,
        "mesh" => AccessResource.Mesh,
        "node" => AccessResource.Node,
        "operator" => AccessResource.Operator,
        "peering" => AccessResource.Peering,
        "query" => AccessResource.Query,
        "service" => AccessResource.Service,
        "session" => AccessResource.Session,
        _ => null,
    };

    private static bool TryAnswer(Authorizer rights, AclQuestion question, out bool isAllowed, out string fault)
    {
        fault = "";
        isAllowed = false;
        if (ResourceOf(question.Resource) is not { } resource)
        {
            fault = $"Invalid ACL resource requested: {GoText.Quote(question.Resource)}";
            return false;
        }

        switch (question.Access.ToLowerInvariant())
        {
            case "read":
                isAllowed = rights.MayRead(resource, question.Segment);
                return true;
            case "write":
                isAllowed = rights.MayWrite(resource, question.Segment);
                return true;
            case "list" when resource == AccessResource.Key:
                isAllowed = rights.MayListKeys(Encoding.UTF8.GetBytes(question.Segment));
                return true;
            case "write-prefix" when resource == AccessResource.Key:
                isAllowed = rights.MayWriteKeys(Encoding.UTF8.GetBytes(question.Segment));
                return true;
            default:
                fault = $"Invalid access level for {question.Resource} resource: {question.Access}";
                return false;
        }
    }
}
