using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>
/// An agent takes every decision by its injected <see cref="TimeProvider"/>, so that tests can run whole clusters in virtual time.
/// <c>Stopwatch.GetTimestamp</c> is allowed everywhere, as the start of a timing metric.
/// </summary>
public sealed class ClockTests
{
    private const string Metrics = "measures a duration for a metric or a log line";
    private const string LogRate = "limits the rate of a log line";
    private const string CpuBudget = "limits processor time";
    private const string Memory = "releases idle memory";
    private const string RealPeer = "waits for a socket or process of the OS, which runs in real time";
    private const string RealThread = "waits for a dedicated thread, which runs in real time";
    private const string TestDefault = "the default for tests; callers in src must pass a clock";

    /// <summary>The folders and files that may use the system clock, with the reason.</summary>
    private static readonly Dictionary<string, string> s_allowed = new()
    {
        ["src/Daemon/Cli/"] = "commands are not agents",
        ["src/Daemon/Watch/WatchCommand.cs"] = "a command",
        ["src/Daemon/Host/AgentCommand.cs"] = "injects the system clock",
        ["src/Daemon/Host/StartupChecks.cs"] = "runs before the agent is created",
        ["src/Daemon/Agent/ConfigPreflight.cs"] = "runs only in commands",
        ["src/Net/Platform/"] = "the interface to the OS",
        ["src/Daemon/Telemetry/"] = "metrics, logs and profiles",
        ["src/Daemon/Acl/DeliveryAuthorizer.cs"] = "the instance without ACLs never waits",
        ["src/Daemon/Http/Endpoints/Agent/HostInfoJson.cs"] = "reports the state of the host",

        ["src/Net/Timers/"] = "recognizes the system clock",
        ["src/Net/Transport/SocketPoller.cs"] = "recognizes the system clock",
        ["src/Net/Transport/PollerTimers.cs"] = "used only with the system clock",
        ["src/Net/Transport/SystemNetwork.cs"] = "the real network runs in real time",
        ["src/Net/Rpc/Server/RateLimiter.cs"] = TestDefault,
        ["src/Gossip/Node/Snapshot.cs"] = TestDefault,
        ["src/Net/Tls/TlsSource.cs"] = "the default for commands and checks of the configuration; a running agent passes its clock",

        ["src/Net/Metrics/"] = Metrics,
        ["src/Consensus/Node/ApplyLoop.cs"] = Metrics,
        ["src/Storage/State/StateStore.cs"] = Metrics,
        ["src/Daemon/Dns/Responder.cs"] = Metrics,
        ["src/Daemon/Http/RequestMeter.cs"] = Metrics,
        ["src/Daemon/Http/Routing/RouteTimings.cs"] = Metrics,
        ["src/Daemon/Server/Backup/SnapshotSchedule.cs"] = Metrics,
        ["src/Daemon/Server/Forwarding/RpcTimings.cs"] = Metrics,
        ["src/Daemon/Server/Leader/LeaderLoop.cs"] = Metrics,
        ["src/Daemon/Dns/Log.Dns.cs"] = LogRate,
        ["src/Daemon/Http/HttpApplication.cs"] = LogRate,

        ["src/Daemon/Filter/"] = CpuBudget,
        ["src/Daemon/Server/Services/Kv/KeyPages.cs"] = CpuBudget,
        ["src/Net/Buffers/"] = Memory,
        ["src/Net/Tasks/AsyncFrame.cs"] = Memory,
        ["src/Net/Tasks/DetachedTask.cs"] = Memory,
        ["src/Net/Tls/RecordBatchStream.cs"] = Memory,
        ["src/Daemon/Dns/PendingQuery.cs"] = Memory,
        ["src/Gossip/Wire/Streams/StreamMessageReader.cs"] = Memory,
        ["src/Daemon/Host/ApiRoutes.cs"] = Memory,
        ["src/Daemon/Http/Lists/ResponseCacheBudget.cs"] = Memory,
        ["src/Daemon/Http/Endpoints/Kv/KvEndpoint.cs"] = Memory,
        ["src/Storage/Files/GradualDeleter.cs"] = "paces the disk",

        ["src/Net/Names/"] = RealPeer,
        ["src/Net/Transport/OpenFiles.cs"] = RealPeer,
        ["src/Daemon/Agent/Execution/ExecutionOutput.cs"] = RealPeer,
        ["src/Daemon/Checks/ScriptLauncher.cs"] = RealPeer,
        ["src/Daemon/Dns/Listeners/"] = RealPeer,
        ["src/Daemon/Dns/Recursion/"] = RealPeer,
        ["src/Daemon/Outbound/"] = RealPeer,
        ["src/Daemon/Pools/SystemdNotifier.cs"] = RealPeer,
        ["src/Daemon/Login/IdentityProviderClient.cs"] = RealPeer,
        ["src/Daemon/Watch/HttpHandler.cs"] = RealPeer,
        ["src/Daemon/Http/Endpoints/Ui/MetricsProxyEndpoint.cs"] = RealPeer,
        ["src/Daemon/Http/Direct/"] = RealPeer,
        ["src/Daemon/Http/HttpOptions.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/FairTransport.cs"] = RealPeer,
        ["src/Daemon/Http/Bodies/BodyQueue.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/HttpConnectionLimiter.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/WatchLimiter.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/HttpConnectionListener.cs"] = RealPeer,
        ["src/Daemon/Http/Exchange/HttpExchange.Body.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/HttpsConnection.cs"] = RealPeer,
        ["src/Daemon/Http/Connections/PlainClient.cs"] = RealPeer,
        ["src/Daemon/Audit/AuditLog.cs"] = RealThread,
    };

    private static readonly string[] s_clocks =
    [
        "TimeProvider.System", "Environment.TickCount", "Environment.TickCount64", "DateTime.Now", "DateTime.UtcNow", "DateTime.Today",
        "DateTimeOffset.Now", "DateTimeOffset.UtcNow", "Stopwatch.GetElapsedTime", "Stopwatch.StartNew", "Stopwatch.Frequency",
        "Thread.Sleep",
    ];

    /// <summary>The methods and constructors of these types use the system clock if they take a duration and no other clock.</summary>
    private static readonly string[] s_timedTypes = ["Task", "SemaphoreSlim", "CancellationTokenSource", "PeriodicTimer"];

    private static readonly string[] s_timedMethods = ["Delay", "WaitAsync", "CancelAfter"];

    [Fact]
    [Trait("Suite", "Long")]
    public void Agents_use_the_injected_clock() => Offences.OnlyKnown(
        from use in FindSystemClocks([.. Repository.Sources.Where(static file => file.Project.Length > 0)])
        select (s_allowed.Keys.FirstOrDefault(location => use.StartsWith(location, StringComparison.Ordinal)) ?? use, use),
        s_allowed.Keys.ToHashSet());

    /// <summary>The process runs in UTC, and clearing the cached zone would make certificates depend on the host's zone again.</summary>
    [Fact]
    public void Local_time_comes_from_ProcessTimeZone() => Offences.None(
        from file in Repository.Sources
        where file.Project.Length > 0 && file.Path != "src/Net/Platform/ProcessTimeZone.cs"
        from access in file.Tree.DescendantNodes().OfType<MemberAccessExpressionSyntax>()
        where access.Name.Identifier.Text is "ClearCachedData" or "GetLocalNow" or "ToLocalTime"
            || access.ToString() is "TimeZoneInfo.Local" or "DateTime.Now" or "DateTimeOffset.Now"
        select file.At(access, $"{access}: use ProcessTimeZone"));

    [Theory]
    [InlineData("_ = TimeProvider.System.GetUtcNow();", 1)]
    [InlineData("_ = Environment.TickCount64;", 1)]
    [InlineData("_ = System.DateTime.UtcNow;", 1)]
    [InlineData("_ = Task.Delay(5); _ = Task.Delay(span, token);", 2)]
    [InlineData("_ = Task.Run(() => 1).WaitAsync(span);", 1)]
    [InlineData("_ = new SemaphoreSlim(1).WaitAsync(span);", 1)]
    [InlineData("CancellationTokenSource source = new(span); source.CancelAfter(span);", 2)]
    [InlineData("_ = new PeriodicTimer(span); _ = new Timer(_ => { });", 2)]
    [InlineData("_ = new C();", 1)]
    [InlineData("_ = new C(time); _ = Task.Delay(span, time).WaitAsync(token); _ = new CancellationTokenSource(span, time);", 0)]
    [InlineData("_ = new CancellationTokenSource(); _ = new SemaphoreSlim(1).WaitAsync(token); new TimeoutSource().CancelAfter(span);", 0)]
    public void System_clock_is_found(string statements, int expected)
    {
        string source = $$"""
            class TimeoutSource : CancellationTokenSource;
            class C(TimeProvider? clock = null) { void M(TimeProvider time, TimeSpan span, CancellationToken token) { {{statements}} } }
            """;
        Assert.Equal(expected, FindSystemClocks([SourceFile.Create("src/Net/X.cs", source)]).Count());
    }

    private static IEnumerable<string> FindSystemClocks(IReadOnlyCollection<SourceFile> files)
    {
        CSharpCompilation compilation = BlockingCalls.Compile(files);
        // Symbol resolution is slow, so constructor calls are resolved only in the files that name one of these types.
        HashSet<string> timed = ["CancellationTokenSource", "PeriodicTimer", "Timer", .. files.SelectMany(FindTypesWithOptionalClock)];
        return from file in files.AsParallel()
               let model = compilation.GetSemanticModel(file.Tree.SyntaxTree)
               let namesTimedType = file.Tree.DescendantTokens().Any(token => timed.Contains(token.Text))
               from node in file.Tree.DescendantNodes()
               where (namesTimedType || node is not BaseObjectCreationExpressionSyntax) && UsesSystemClock(node, model)
               select file.At(node, $"{node} uses the system clock: use the agent's TimeProvider, or a TimeoutSource");
    }

    private static IEnumerable<string> FindTypesWithOptionalClock(SourceFile file) =>
        from parameter in file.Tree.DescendantNodes().OfType<ParameterSyntax>()
        where parameter.Default is not null && parameter.Type?.ToString() == "TimeProvider?"
        select parameter.Ancestors().OfType<TypeDeclarationSyntax>().First().Identifier.Text;

    private static bool UsesSystemClock(SyntaxNode node, SemanticModel model) => node switch
    {
        MemberAccessExpressionSyntax access =>
            s_clocks.Contains($"{access.Expression.GetLastToken().Text}.{access.Name.Identifier.Text}"),
        InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax access } call =>
            s_timedMethods.Contains(access.Name.Identifier.Text) && model.GetTypeInfo(access.Expression).Type?.Name != "TimeoutSource"
            && model.GetSymbolInfo(call).Symbol is IMethodSymbol method && LacksClock(method),
        BaseObjectCreationExpressionSyntax creation => model.GetSymbolInfo(creation).Symbol is IMethodSymbol constructor
            && (constructor.ContainingType.Name == "Timer" || OmitsClock(creation, constructor)
                || (constructor.ContainingType.Name != nameof(SemaphoreSlim) && LacksClock(constructor))),
        _ => false,
    };

    private static bool LacksClock(IMethodSymbol method) =>
        s_timedTypes.Contains(method.ContainingType.Name) && !method.Parameters.Any(IsClock)
        && method.Parameters.Any(static parameter => parameter.Type.Name is nameof(TimeSpan) or nameof(Int32));

    private static bool OmitsClock(BaseObjectCreationExpressionSyntax creation, IMethodSymbol constructor)
    {
        SeparatedSyntaxList<ArgumentSyntax> arguments = creation.ArgumentList?.Arguments ?? default;
        return constructor.Parameters.FirstOrDefault(IsClock) is { IsOptional: true } clock
            && arguments.Count(static argument => argument.NameColon is null) <= clock.Ordinal
            && !arguments.Any(argument => argument.NameColon?.Name.Identifier.Text == clock.Name);
    }

    private static bool IsClock(IParameterSymbol parameter) => parameter.Type.Name == nameof(TimeProvider);
}
