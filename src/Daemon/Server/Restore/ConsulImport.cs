using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>
/// The replayed state of the Consul server whose data directory this server uses. It is stored like the file of <c>-restore</c>, unless
/// another server's state is chosen. Consul cannot start on the directory until this is disposed.
/// </summary>
internal sealed class ConsulImport : IDisposable
{
    private static readonly WorkQueue s_files = new("consul-import");

    private readonly AgentConfig _config;
    private readonly ServerStorage _storage;
    private readonly ILogger _logger;
    private readonly ConsulDirectory _consul;
    private readonly InitialSnapshot _snapshot;
    private readonly bool _usesNewestApi;

    private ConsulImport(AgentConfig config, ServerStorage storage, ILogger logger, ConsulDirectory consul, CancellationToken cancellation)
    {
        (_config, _storage, _logger, _consul) = (config, storage, logger, consul);
        ImportLog.Reading(logger, consul.Location, Position.Term, Position.Index, Position.SnapshotIndex);
        Servers = consul.ReadServers();
        ReadSnapshot state =
            consul.Replay(storage.TemporaryDirectory, applied => ImportLog.Replaying(logger, applied, Position.Index), cancellation);
        try
        {
            _usesNewestApi = DataLayout.UsesNewestApi(config.Node.DataDir, consul);
            ImportLog.Checking(logger, state.Meta.Size);
            _snapshot = new InitialSnapshot(state, s_files, maxStateLevel: null, resumesPeerings: true);
            ImportCheck.CheckLevel(config.Node.DataDir, _snapshot.Content, config.Server.MaxStateLevel);
        }
        catch
        {
            state.Dispose();
            throw;
        }

        if (consul.DescribeReplacedVoters() is { } replaced) ImportLog.Warning(logger, replaced);
        foreach (string warning in state.Warnings.Concat(state.Notes).Union(_snapshot.Warnings)) ImportLog.Warning(logger, warning);
        if (_snapshot.UsesMesh && !config.Connect.Enabled) ImportLog.Warning(logger, SnapshotCompatibility.MeshDisabled);
        if (_snapshot.UsesPeering && !config.Connect.PeeringEnabled) ImportLog.Warning(logger, SnapshotCompatibility.PeeringDisabled);
    }

    public ConsulPosition Position => _consul.Position;

    /// <inheritdoc cref="ConsulDirectory.ReadServers"/>
    public ClusterConfiguration Servers { get; }

    /// <summary>The lowest state level at which the state can be stored.</summary>
    public int ContentLevel => _snapshot.Content.Level;

    /// <summary>The highest state level that this server allows.</summary>
    public int HighestLevel => Math.Min(_config.Server.MaxStateLevel ?? int.MaxValue, StateFeature.SupportedLevel);

    /// <summary>Returns the term of an imported state. It wins an election against the log of any Consul server that returns.</summary>
    public static ulong GetInitialTerm(ConsulPosition origin) => origin.Term + 1;

    /// <summary>Reads no file of Consul. Call after <see cref="ImportCheck.Run"/>, which rejects a damaged record.</summary>
    public static ImportStage GetStage(AgentConfig config) =>
        ServerStorage.IsOnDisk(config) ? DataLayout.GetStage(config.Node.DataDir) : ImportStage.None;

    /// <summary>Replays Consul's data if its import is pending, or else returns null. Call at every start, before Raft starts.</summary>
    /// <exception cref="ConfigException">The data cannot be imported exactly. The message has the cause and the remedy.</exception>
    public static Task<ConsulImport?> OpenAsync(
        AgentConfig config, ServerStorage storage, ILogger logger, CancellationToken cancellation) =>
        storage.IsImported
            ? s_files.RunAsync(() => ImportCheck.Explain(config.Node.DataDir, () => Open(config, storage, logger, cancellation)))
            : Task.FromResult<ConsulImport?>(null);

    /// <summary>
    /// Stores the state as the first snapshot of a cluster. After a crash or an error before the snapshot's commit, the import is still
    /// pending. Call before Raft starts; a further call does only what is left.
    /// </summary>
    /// <param name="level">The cluster's state level, unless <see cref="ContentLevel"/> is higher.</param>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public async Task StoreAsync(ClusterConfiguration servers, int level)
    {
        level = Math.Max(level, ContentLevel);
        if (!_storage.HasData)
        {
            await RecordAsync(ImportStatus.Importing, _config.Node.Id, Position);
            await _snapshot.StoreAsync(_storage, servers, GetInitialTerm(Position), level);
        }

        await RecordAsync(ImportStatus.Imported, _config.Node.Id, Position);
        ImportLog.Imported(_logger, Position.Index, level, _config.ApiVersion.Name, _storage.TemporaryDirectory);
    }

    /// <summary>Stores the state with this server as the only voter.</summary>
    /// <exception cref="ConfigException">A file cannot be written.</exception>
    public async Task StoreAloneAsync()
    {
        var self = new RaftServer(Suffrage.Voter, _config.Node.Id, _config.Addresses.RpcAdvertise.ToString());
        try
        {
            await StoreAsync(new ClusterConfiguration([self]), HighestLevel);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw ImportCheck.Reject(_config.Node.DataDir, $"the state cannot be stored: {ex.Message}", ImportCheck.FileRemedy);
        }
    }

    /// <summary>Durably records that another server imports its state, so that this server never imports its own.</summary>
    /// <exception cref="IOException">The record cannot be written.</exception>
    public Task FollowAsync(string importerId, ConsulPosition origin) => RecordAsync(ImportStatus.Following, importerId, origin);

    public void Dispose()
    {
        _snapshot.Dispose();
        _consul.Dispose();
    }

    private static ConsulImport? Open(AgentConfig config, ServerStorage storage, ILogger logger, CancellationToken cancellation)
    {
        string directory = config.Node.DataDir;
        if (GetStage(config) != ImportStage.Pending)
        {
            Resume(directory, storage, logger);
            return null;
        }

        if (storage.HasData) throw ImportCheck.RejectTwoHistories(directory, "no import is recorded");
        ConsulDirectory consul = ConsulDirectory.Open(DataLayout.StandardDirectory(directory));
        try
        {
            return new ConsulImport(config, storage, logger, consul, cancellation);
        }
        catch
        {
            consul.Dispose();
            throw;
        }
    }

    /// <summary>Completes the record if the server crashed directly after it stored the state.</summary>
    private static void Resume(string directory, ServerStorage storage, ILogger logger)
    {
        if (ImportRecord.Read(directory) is not { } record) return;
        if (record.Status == ImportStatus.Importing && storage.HasData) Write(directory, record with { Status = ImportStatus.Imported });
        string consul = DataLayout.StandardDirectory(directory), peers = Path.Combine(consul, "peers.json");
        if (DataLayout.HasConsulData(directory)) ImportLog.AlreadyImported(logger, consul, record.Index);
        else if (!storage.HasData) ImportLog.StateMissing(logger, storage.TemporaryDirectory);
        if (File.Exists(peers)) ImportLog.PeersIgnored(logger, peers, storage.TemporaryDirectory);
    }

    private Task RecordAsync(ImportStatus status, string importer, ConsulPosition origin) => s_files.RunAsync(() => Write(
        _config.Node.DataDir, new(status, Position.Term, Position.Index, origin.Term, origin.Index, importer, _usesNewestApi)));

    private static void Write(string directory, ImportRecord record) =>
        AtomicFile.Write(ImportRecord.GetPath(directory), record.Encode(), durable: true);
}
