using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/templated-policies</c> and <c>/v1/acl/templated-policy/</c>, which the agent serves locally.</summary>
internal sealed class TemplatedPolicyEndpoint(ITokenResolver tokens)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/acl/templated-policies", "GET", ListAsync, new() { BlockedWith = [] });
        routes.Add("/v1/acl/templated-policy/name/", "GET", ReadAsync, new() { BlockedWith = [] });
        routes.Add("/v1/acl/templated-policy/preview/", "POST", PreviewAsync, new() { SkipsAudit = true, BlockedWith = [] });
    }

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        if (await AuthorizeAsync(exchange)) exchange.Json(AclTemplate.All, WriteByName);
    }

    private async ValueTask ReadAsync(HttpExchange exchange)
    {
        if (!await AuthorizeAsync(exchange) || !exchange.RequireArgumentOrBadRequest("Missing templated policy Name")) return;
        if (AclTemplate.Find(exchange.Argument) is { } template) exchange.Json(TemplateDescription.Create(template), RecordJson.Write);
        else exchange.NotFound("Requested templated policy does not exist");
    }

    private async ValueTask PreviewAsync(HttpExchange exchange)
    {
        if (!await AuthorizeAsync(exchange)) return;
        // A template without variables needs no body.
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        string variable = "";
        if (!body.IsEmpty && Decode(body, out variable) is { } malformed)
        {
            exchange.BadRequest("Failed to decode request body: " + malformed);
            return;
        }

        var templated = AclTemplatedPolicy.Create(exchange.Argument, variable);
        if (TemplatedPolicyRules.Check(templated) is { } error) exchange.BadRequest(error);
        else exchange.Json(TemplatedRules.ToPolicy(templated)!, RecordJson.Write);
    }

    /// <summary>Returns whether the request may proceed. If not, the error response has been set.</summary>
    private async ValueTask<bool> AuthorizeAsync(HttpExchange exchange)
    {
        if (exchange.RejectsNamespace()) return false;
        ResolvedToken caller = await tokens.ResolveAsync(exchange.Token());
        if (caller.Error is null && caller.Authorizer.MayRead(AccessResource.Acl)) return true;
        exchange.Error(
            caller.Error ?? Denial.Evaluate(caller, AccessResource.Acl, static (authorizer, resource) => authorizer.MayRead(resource)));
        return false;
    }

    /// <returns>An error message, or null.</returns>
    private static string? Decode(ReadOnlyMemory<byte> body, out string variable)
    {
        variable = "";
        if (!JsonInput.TryParse(body, out JsonElement root, out string error)) return error;
        var fields = new JsonFields(root, "structs.ACLTemplatedPolicyVariables");
        variable = RecordInput.AclTemplateVariables(fields).Name;
        return fields.Finish();
    }

    private static void WriteByName(Utf8JsonWriter writer, IReadOnlyList<AclTemplate> templates)
    {
        writer.WriteStartObject();
        foreach (AclTemplate template in templates)
        {
            writer.WritePropertyName(template.Name);
            RecordJson.Write(writer, TemplateDescription.Create(template));
        }

        writer.WriteEndObject();
    }
}
