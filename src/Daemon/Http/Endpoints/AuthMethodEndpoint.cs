using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/acl/auth-method</c> and <c>/v1/acl/auth-methods</c>.</summary>
internal sealed class AuthMethodEndpoint(RpcServices services)
    : AclObjectEndpoint(services, "/v1/acl/auth-method", "/v1/acl/auth-methods", "auth method name")
{
    private static readonly Action<Utf8JsonWriter, IReadOnlyList<AuthMethodStub>> s_writeList =
        ReadAnswers.ListWriter<AuthMethodStub>(RecordJson.Write);

    protected override ValueTask ListAsync(HttpExchange exchange) =>
        AnswerListAsync(exchange, LoginCalls.ListMethods, new AuthMethodListRequest(), s_writeList);

    protected override ValueTask ReadAsync(HttpExchange exchange, string id) =>
        AnswerAsync(exchange, LoginCalls.ReadMethod, new AuthMethodGetRequest { AuthMethodName = id }, RecordJson.Write);

    protected override async ValueTask SetAsync(HttpExchange exchange, string? id)
    {
        if (exchange.RefusesNamespace()) return;
        (bool isRead, AclAuthMethod method) =
            await exchange.ReadAsync("AuthMethod decoding failed", "structs.ACLAuthMethod", RecordInput.AclAuthMethod);
        if (!isRead) return;
        string name = id ?? "";
        if (name.Length > 0 && method.Name.Length > 0 && method.Name != name)
        {
            exchange.BadRequest("AuthMethod Name in URL and payload do not match");
            return;
        }

        var request = new AuthMethodSetRequest
        {
            Datacenter = exchange.AskedDatacenter(),
            AuthMethod = name.Length > 0 ? method with { Name = name } : method,
            Token = exchange.Token(),
        };
        exchange.Answer(await Services.CallAsync(LoginCalls.SetMethod, request), RecordJson.Write);
    }

    protected override async ValueTask DeleteAsync(HttpExchange exchange, string id)
    {
        if (exchange.RefusesNamespace()) return;
        var request = new AuthMethodDeleteRequest
        {
            Datacenter = exchange.AskedDatacenter(),
            AuthMethodName = id,
            Token = exchange.Token(),
        };
        exchange.AnswerDeletion(await Services.CallAsync(LoginCalls.DeleteMethod, request));
    }
}
