using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Watch;

/// <summary>A watch in the agent's configuration: a plan and exactly one handler.</summary>
/// <param name="Source">The watch as written in the configuration.</param>
/// <param name="Script">The deprecated <c>handler</c> shell command, or null.</param>
/// <param name="Args">The command and its arguments, or null.</param>
/// <param name="Http">The HTTP handler's configuration, or null.</param>
internal sealed record WatchDefinition(
    FreeMap Source, WatchPlan Plan, string? Script, IReadOnlyList<string>? Args, HttpHandlerConfig? Http)
{
    private const string HttpConfig = "http_handler_config";

    /// <summary>Parses a watch. Throws <see cref="WatchException"/> if it is invalid.</summary>
    public static WatchDefinition Read(FreeMap source)
    {
        var parameters = new WatchParameters(source.Pairs);
        object? handlerType = parameters.Take("handler_type") ?? "script";
        if (handlerType is not ("script" or "http")) throw new WatchException($"Handler type '{handlerType}' not recognized");
        // Connect certificates are a service's secrets, so no watch may pass them to a handler.
        if (parameters.Peek("type") is string type && type.StartsWith("connect_", StringComparison.Ordinal))
        {
            throw new WatchException($"Watch type {type} is not allowed in agent config");
        }

        bool isHttp = handlerType is "http";
        (WatchPlan plan, HttpHandlerConfig? http) = ReadPlan(parameters, isHttp);
        object? handler = parameters.Take("handler");
        object? args = parameters.Take("args");
        if (handler is not (null or string)) throw new WatchException("Watch handler must be a string");
        if (args is not null && WatchParameters.GetTexts(args) is null) throw new WatchException("Watch args must be a list of strings");
        int handlers = (handler is null ? 0 : 1) + (args is null ? 0 : 1) + (isHttp ? 1 : 0);
        if (handlers > 1) throw new WatchException("Only one watch handler allowed");
        if (handlers == 0) throw new WatchException("Must define a watch handler");
        return new WatchDefinition(source, plan, (string?)handler, WatchParameters.GetTexts(args), http);
    }

    private static (WatchPlan Plan, HttpHandlerConfig? Http) ReadPlan(WatchParameters parameters, bool isHttp)
    {
        try
        {
            WatchPlan plan = WatchPlan.Read(parameters, isHttp ? ["handler", "args", HttpConfig] : ["handler", "args"]);
            return (plan, isHttp ? ReadHttp(parameters) : null);
        }
        catch (WatchException ex)
        {
            throw new WatchException($"Failed to parse watch ({parameters}): {ex.Message}");
        }
    }

    private static HttpHandlerConfig ReadHttp(WatchParameters parameters)
    {
        if (parameters.Peek(HttpConfig) is not { } config)
        {
            throw new WatchException($"Handler type 'http' requires '{HttpConfig}' to be set");
        }

        try
        {
            return HttpHandlerConfig.Read(config);
        }
        catch (WatchException ex)
        {
            throw new WatchException($"Failed to parse '{HttpConfig}': {ex.Message}");
        }
    }
}
