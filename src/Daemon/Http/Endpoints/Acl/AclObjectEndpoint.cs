using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The list, create, read, update and delete endpoints for one type of ACL object.</summary>
/// <param name="path">The path for a single object, such as <c>/v1/acl/policy</c>.</param>
/// <param name="listPath">The path for the list.</param>
/// <param name="kind">The type name for messages, such as <c>binding rule</c>.</param>
/// <param name="idName">The name of the ID in the "Missing ..." error.</param>
internal abstract class AclObjectEndpoint(RpcServices services, string path, string listPath, string kind, string idName = "ID")
{
    protected RpcServices Services => services;

    protected virtual PathArgument Argument => PathArgument.AclObject;

    public virtual void Map(RouteTable routes)
    {
        HttpHandler read = CreateReadHandler();
        routes.Add(listPath, "GET", CreateListHandler());
        routes.Add(path, "PUT", exchange => SetAsync(exchange, id: null));
        routes.Add(path + "/", "GET,PUT,DELETE", exchange =>
        {
            if (HttpMethods.IsPut(exchange.Method)) return SetAsync(exchange, exchange.Argument);
            if (!exchange.RequireArgumentOrBadRequest($"Missing {kind} {idName}")) return default;
            return HttpMethods.IsGet(exchange.Method) ? read(exchange) : DeleteAsync(exchange, exchange.Argument);
        }, new() { Argument = Argument });
    }

    protected abstract HttpHandler CreateListHandler();

    /// <summary>Creates the handler that reads the object whose ID is in the path.</summary>
    protected abstract HttpHandler CreateReadHandler();

    /// <param name="id">Null to create a new object.</param>
    protected abstract ValueTask SetAsync(HttpExchange exchange, string? id);

    protected abstract ValueTask DeleteAsync(HttpExchange exchange, string id);

    /// <summary>Creates a handler that reads a list.</summary>
    /// <param name="create">Creates the request from the route's own parameters.</param>
    protected HttpHandler ListHandler<TRequest, T>(
        ServiceMethod<TRequest, IReadOnlyList<T>> method, Func<QueryParameters, TRequest> create,
        Action<Utf8JsonWriter, T, JsonForm> write)
        where TRequest : QueryRequest, new()
    {
        var read = ReadRoute.Create(
            services.Fetch(method), ReadStyle.Acl,
            render: (response, _, list) => response.JsonListAsync(list, JsonLists.Writer(AclJson.CreateWriter(response.Options, write))));
        return exchange => read.HandleAsync(exchange, create(exchange.Query));
    }

    /// <summary>Creates a handler that reads a single object, and responds 404 if it does not exist.</summary>
    /// <param name="create">Creates the request from the ID or name in the path.</param>
    protected HttpHandler ObjectHandler<TRequest, T>(
        ServiceMethod<TRequest, T?> method, Func<string, TRequest> create, Action<Utf8JsonWriter, T, JsonForm> write)
        where TRequest : QueryRequest, new()
        where T : class
    {
        var read = ReadRoute.Create(
            services.Fetch(method), ReadStyle.Acl,
            render: (response, _, found) => found is null && response.Options.ApiVersion.ReportsMissingAclObjects
                ? response.NotFoundAsync(AccessErrors.DescribeMissingObject(kind))
                : response.JsonOrNotFoundAsync(found, AclJson.CreateWriter(response.Options, write)));
        return exchange => read.HandleAsync(exchange, create(exchange.Argument));
    }

    /// <summary>Responds to the read of a missing policy, which Consul 1.10 treats like an unknown secret.</summary>
    protected static ValueTask RespondMissingAsync(ReadResponse response, string kind) =>
        response.Options.ApiVersion.ReportsMissingAclObjects
            ? response.NotFoundAsync(AccessErrors.DescribeMissingObject(kind)) : response.ErrorAsync(AccessErrors.NotFound);

    /// <param name="result">The result of a delete RPC, whose value is empty if the object did not exist.</param>
    protected void RespondDeleted(HttpExchange exchange, in RpcResult<string> result) =>
        RespondDeleted(exchange, result.Error is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(result.Value.Length > 0));

    /// <param name="result">The result of a delete RPC, whose value says whether the object existed.</param>
    protected void RespondDeleted(HttpExchange exchange, in RpcResult<bool> result)
    {
        if (result.Error is null && !result.Value && exchange.Options.ApiVersion.ReportsMissingAclObjects)
            exchange.NotFound($"Cannot find {kind} to delete");
        else exchange.RespondTrue(result);
    }

    /// <summary>Responds 400 and returns true if a templated policy is invalid.</summary>
    protected static bool RejectsTemplatedPolicies(HttpExchange exchange, IReadOnlyList<AclTemplatedPolicy>? policies)
    {
        if (TemplatedPolicyRules.CheckAll(policies) is not { } error) return false;
        exchange.BadRequest(error);
        return true;
    }
}
