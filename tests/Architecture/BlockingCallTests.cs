using static Consul.Fast.Architecture.Tests.BlockingCalls;

namespace Consul.Fast.Architecture.Tests;

/// <summary>
/// HTTP, Raft and gossip share a few threads, so one blocking call stalls all of them. Code that must block runs on a dedicated thread, or
/// when nothing else is running, and is listed here with the reason.
/// </summary>
public sealed class BlockingCallTests
{
    /// <summary>
    /// Allowed folders, files or <c>path::Member</c> entries, with the reason. Do not add code that could avoid blocking.
    /// </summary>
    private static readonly Dictionary<(string Location, string Kind), string> s_allowed = new()
    {
        [("src/Net/Names/SystemNames.cs", Names)] = "runs on the threads of the resolver",

        [("src/Net/Platform/", Files)] = "files that the kernel makes up; other callers write files or start programs on their own threads",
        [("src/Net/Platform/Portable/SelectEvents.cs", Sockets)] = "the poller's own wait; the other calls do not block",
        [("src/Net/Platform/Portable/PortableProcess.cs::Start", Processes)] = "runs on the launcher's threads, or in a command",
        [("src/Net/Platform/Portable/PortableProcess.cs::TryReap", Waits)] = "checked to be complete",
        [("src/Net/Platform/ProcessSignals.cs::Register", Waits)] = "a thread that Windows creates for the event",
        [("src/Daemon/Host/WindowsService.cs::StopAgent", Waits)] = "the service reports that it has stopped when the call returns",

        [("src/Net/DedicatedWork.cs::Wait", Waits)] = "its callers are listed",
        [("src/Net/WorkQueue.cs", Waits)] = "the queue's own thread waits for work",
        [("src/Consensus/Node/LogWriter.cs", Waits)] = "a thread of its own, and whoever ends it",
        [("src/Consensus/Node/StoringStream.cs", Waits)] = "the reader of a state is synchronous, and runs on a work queue",
        [("src/Consensus/Transport/SnapshotStateStream.cs", Waits)] = "the same, from the connection; silence ends it",
        [("src/Consensus/Transport/RaftTransport.cs::AddLink", Waits)] = "complete since the start",
        [("src/Daemon/Server/Levels/LevelRecorder.cs", Waits)] = "the state machine runs on a work queue",
        [("src/Storage/Files/GradualDeleter.cs::Run", Waits)] = "a thread of its own",
        [("src/Daemon/Telemetry/Logging/LogPump.cs", Waits)] = "the thread that writes the log, and whoever ends it",
        [("src/Daemon/Telemetry/Metrics/MetricsServer.cs::ApplyLookup", Waits)] = "checked to be complete",
        [("src/Daemon/Checks/ScriptLauncher.cs", Waits)] = "threads of its own, which start the commands, and whoever ends them",
        [("src/Daemon/Http/Bodies/SharedBytes.cs::Ready", Waits)] = "checked to be complete",
        [("src/Daemon/Http/Bodies/BodyAwaitable.cs::GetResult", Waits)] = "an awaiter; called only after completion",
        [("src/Daemon/Http/Connections/Http1Reader.cs", Waits)] = "checked to be complete, or called back",
        [("src/Daemon/Http/Routing/ParkedQuery.cs", Waits)] = "checked to be complete",
        [("src/Daemon/Http/Routing/BlockingRead.cs::RespondAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Http/HttpApplication.cs::RespondAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Dns/Responder.cs::StartLookup", Waits)] = "checked to be complete",
        [("src/Daemon/Rpc/Kv/KeyReadMethod.cs::InvokeAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Acl/DeliveryAuthorizer.cs::ResolveInTimeAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Cache/AgentCache.cs::TryGet", Waits)] = "checked to be complete",
        [("src/Daemon/Rpc/GuardedMethod.cs::CallAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Rpc/GuardedMethod.cs::Invoke", Waits)] = "checked to be complete",
        [("src/Daemon/Agent/Persistence/TtlWrite.cs::HasFailed", Waits)] = "checked to be complete",
        [("src/Daemon/Http/AgentAuthorization.cs::WithAuthorizer", Waits)] = "checked to be complete",
        [("src/Gossip/Transport/PacketSender.cs::Land", Waits)] = "checked to be complete",
        [("src/Net/Datagrams/SocketDatagramEndpoint.Receive.cs", Waits)] = "called back when it is complete",
        [("src/Net/Transport/ConnectionReader.cs", Waits)] = "called back when it is complete",
        [("src/Net/Tasks/DetachedTask.cs", Waits)] = "checked to be complete, or called back",
        [("src/Net/Tasks/TimedWait.cs", Waits)] = "checked to be complete",
        [("src/Net/Http2/Http2Connection.Send.cs", Waits)] = "checked to be complete, or called back",
        [("src/Net/Yamux/YamuxSession.Send.cs", Waits)] = "checked to be complete, or called back",
        [("src/Net/Rpc/Client/RpcClientStream.cs::Send", Waits)] = "checked to be complete",
        [("src/Net/Rpc/Server/RpcMethodOfT.cs::ServeAsync", Waits)] = "checked to be complete",

        [("src/Daemon/Http/Streams/StreamTopic.cs::IsCurrent", Waits)] = "checked to be complete",
        [("src/Daemon/Http/Direct/DirectSession.cs::FlushAsync", Waits)] = "checked to be complete",
        [("src/Daemon/Http/Direct/DecryptedSource.cs::TryReceive", Waits)] = "called only after the read has completed",

        [("src/Daemon/Http/Direct/ResponseWriter.cs::SendNow", Sockets)] = "the socket does not block",
        [("src/Daemon/Http/Direct/ResponseWriter.cs::SendGatheredAnd", Sockets)] = "the socket does not block",
        [("src/Net/Datagrams/PortableDatagramEndpoint.cs", Sockets)] = "the socket does not block",
        [("src/Net/Transport/ConnectionReader.cs::TryReceiveNow", Sockets)] = "takes only what has arrived",
        [("src/Net/Transport/AcceptedConnection.cs::IsAtEnd", Sockets)] = "asks without waiting",
        [("src/Net/Transport/PolledOperations.cs", Sockets)] = "the socket does not block",
        [("src/Net/Transport/PolledSocket.cs::TryReceive", Sockets)] = "takes only what has arrived",
        [("src/Net/Transport/SocketStream.cs::IsReady", Sockets)] = "takes only what has arrived",

        [("src/Daemon/Telemetry/Logging/SyslogOutput.cs", Sockets)] = "the thread that writes the log",
        [("src/Daemon/Telemetry/Metrics/MetricsServer.cs::CloseOnDisconnect", Sockets)] = "asks without waiting",

        [("src/Daemon/Pki/Mesh/IntermediateCheck.cs", Chains)] = "its policy fetches nothing, and it runs a few times a year",
        [("src/Daemon/Pki/Agents/CertificateChains.cs", Chains)] = "its policy fetches nothing, and it runs once per new certificate",

        [("src/Daemon/Cli/", Files)] = "a command has its process for itself",
        [("src/Daemon/Config/", Files)] = "the start; a reload runs on a work queue",
        [("src/Daemon/Host/", Files)] = "the start and the end; the configuration watch runs on a work queue",
        [("src/Daemon/Agent/Persistence/", Files)] = "runs on the agent's work queues",
        [("src/Daemon/Agent/Certificates/Joining/JoinStore.cs", Files)] = "the start, then a work queue",
        [("src/Daemon/Agent/Certificates/Renewal/CredentialStore.cs", Files)] = "the start, then a work queue",
        [("src/Daemon/AutoJoin/CloudLookup.cs", Files)] = "runs on a work queue",
        [("src/Daemon/Files/", Files)] = "the start, commands, and work queues",
        [("src/Daemon/Pools/ClusterIdentity.cs", Files)] = "the start, and once in the life of a server",
        [("src/Daemon/Pools/Joining/ClusterJoin.cs", Files)] = "the start",
        [("src/Daemon/Pools/KeyringFile.cs", Files)] = "the start, and an operator who changes a key",
        [("src/Daemon/Pools/UnconfirmedKey.cs", Files)] = "the start, then a work queue",
        [("src/Daemon/Outbound/ServicePorts.cs", Files)] = "a small file of every host, read once",
        [("src/Daemon/Http/Ui/ProviderFrame.cs", Files)] = "an operator's own scripts, read on a work queue",
        [("src/Daemon/Http/Ui/UiFolder.cs", Files)] = "an operator's own web UI, read on a work queue",
        [("src/Daemon/Server/Acl/BootstrapReset.cs", Files)] = "runs on a work queue",
        [("src/Daemon/Server/Backup/", Files)] = "runs on a work queue",
        [("src/Daemon/Server/Connect/Vault/VaultSession.cs::ReadCredential", Files)] = "runs on a work queue",
        [("src/Daemon/Server/Connect/Vault/VaultCredentialFiles.cs::IsSecretFile", Files)] = "runs on a work queue",
        [("src/Daemon/Compatibility/ImportCheck.cs", Files)] = "the start, and a command",
        [("src/Daemon/Server/Restore/ConsulImport.cs", Files)] = "a work queue",
        [("src/Daemon/Server/Restore/InitialSnapshot.cs", Files)] = "the start, and a work queue",
        [("src/Daemon/Server/ServerStorage.cs", Files)] = "the start",
        [("src/Daemon/Telemetry/Logging/", Files)] = "the thread that writes the log",
        [("src/Net/GoCompat/GoErrors.cs", Files)] = "the text of a fault of a file",
        [("src/Consensus/Node/PeersRecovery.cs", Files)] = "the start",
        [("src/Gossip/Node/FormerPool.cs", Files)] = "the start",
        [("src/Gossip/Node/SnapshotFile.cs", Files)] = "the start, then a work queue",
        [("src/Net/DiskSync.cs", Files)] = "called only by code that writes files, which is listed here",
        [("src/Net/Text/TextFile.cs", Files)] = "its callers count as blocking, and are listed here",
        [("src/Net/Tls/FileRemedy.cs", Files)] = "runs on the thread that has just failed to read the file",
        [("src/Net/Tls/PemFiles.cs", Files)] = "the start, a reload, and a timer that looks for new certificates",
        [("src/Storage/Files/", Files)] = "for the writers of log and snapshots, and the thread that deletes",
        [("src/Storage/Import/", Files)] = "the start, a work queue, and commands",
        [("src/Storage/Log/", Files)] = "the thread of the log writer, and the start",
        [("src/Storage/Snapshots/", Files)] = "work queues; only packing and unpacking an archive uses the thread pool",
    };

    [Fact]
    [Trait("Suite", "Long")]
    public void Nothing_blocks_a_shared_thread()
    {
        IEnumerable<BlockingCall> found = In([.. Repository.Sources.Where(static file => file.Project.Length > 0)]);
        Offences.OnlyKnown(found.Select(static call => (GetKey(call), call.What)), s_allowed.Keys.Select(Text).ToHashSet());
    }

    [Theory]
    [InlineData("var a = await Dns.GetHostAddressesAsync(\"x\");", Names)]
    [InlineData("Task.Delay(1).Wait();", Waits)]
    [InlineData("int a = Task.FromResult(1).Result;", Waits)]
    [InlineData("Task.Delay(1).GetAwaiter().GetResult();", Waits)]
    [InlineData("Task.Delay(1).ConfigureAwait(false).GetAwaiter().GetResult();", Waits)]
    [InlineData("System.Threading.Thread.Sleep(1);", Waits)]
    [InlineData("new SemaphoreSlim(0).Wait();", Waits)]
    [InlineData("new EventWaitHandle(false, default).WaitOne();", Waits)]
    [InlineData("new Socket(default, default).Connect(\"x\", 1);", Sockets)]
    [InlineData("new HttpClient().Send(null);", Sockets)]
    [InlineData("Process.Start(\"x\")?.WaitForExit();", Processes)]
    [InlineData("new X509Chain().Build(null);", Chains)]
    [InlineData("File.Exists(\"x\");", Files)]
    [InlineData("FileStream f = new(\"x\", FileMode.Open);", Files)]
    public void A_blocking_call_is_found(string statement, string kind)
    {
        BlockingCall[] found = Calls(statement);
        Assert.NotEmpty(found);
        Assert.All(found, call => Assert.Equal(kind, call.Kind));
    }

    [Theory]
    [InlineData("await Task.Delay(1);")]
    [InlineData("await new SemaphoreSlim(0).WaitAsync();")]
    [InlineData("string a = string.Join(',', \"x\") + Dns.GetHostName() + Path.GetFileName(\"x\");")]
    [InlineData("await new Socket(default, default).ConnectAsync(\"x\", 1);")]
    public void Non_blocking_calls_pass(string statement) => Assert.Empty(Calls(statement));

    private static BlockingCall[] Calls(string statement) => [.. In([SourceFile.Create("src/Net/X.cs", $$"""
        using System.Diagnostics;
        using System.Net;
        using System.Net.Sockets;
        using System.Security.Cryptography.X509Certificates;
        class C { async Task M() { {{statement}} } }
        """)])];

    /// <summary>Returns the allowlist entry that covers the call, or else the call's own location.</summary>
    private static string GetKey(BlockingCall call) => Text(s_allowed.Keys
        .Where(allowed => allowed.Kind == call.Kind && call.Location.StartsWith(allowed.Location, StringComparison.Ordinal))
        .FirstOrDefault((call.Location, call.Kind)));

    private static string Text((string Location, string Kind) key) => $"{key.Location} ({key.Kind})";
}
