using System.Buffers.Binary;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>Applies Consul's commands to a restored state exactly as that Consul version would, or not at all. Not thread safe.</summary>
internal sealed class LogReplay
{
    /// <summary>Starts the extensions of a log verification checkpoint, which are no chunk header.</summary>
    private const ulong CheckpointMagic = 0xafd1f9d60392a503;

    private readonly StateEdit _edit;
    private readonly ChunkAssembler _chunks = new();
    private readonly CommandCheck _check;

    /// <param name="snapshot">Null to start with an empty state.</param>
    /// <param name="version">Consul's version; null for the latest.</param>
    public LogReplay(RestoredState? snapshot, Version? version)
    {
        _edit = new StateEdit(snapshot?.Tables ?? StateTables.Empty) { Rules = ReplayRules.ForConsul(version) };
        _check = new CommandCheck(_edit.Rules.LogsUnknownVerbs);
        _chunks.Restore(snapshot?.Chunks ?? []);
    }

    /// <summary>Whether a command has assigned or released a virtual IP, which Consul may have done at another time.</summary>
    public bool HasChangedVirtualIps { get; private set; }

    /// <inheritdoc cref="CommandCheck.Warnings"/>
    public IEnumerable<string> Warnings => _check.Warnings;

    /// <exception cref="InvalidDataException">The command cannot be applied exactly. The message names the entry.</exception>
    public void Apply(LogEntry entry)
    {
        if (BinaryPrimitives.TryReadUInt64LittleEndian(entry.Extensions.Span, out ulong magic) && magic == CheckpointMagic) return;
        if (!entry.Extensions.IsEmpty) _chunks.Enter(entry.Term);
        while (!entry.Extensions.IsEmpty)
        {
            if (!ChunkInfo.TryParse(entry.Extensions, out ChunkInfo info)) throw Reject(entry, "has unknown extensions");
            if (!_chunks.TryAdd(info, entry, out byte[]? joined)) return;
            entry = entry with { Data = joined, Extensions = info.Inner };
        }

        ReadOnlySpan<byte> command = entry.Data.Span;
        if (command.IsEmpty) throw Reject(entry, "is empty");
        CommandType type = RaftCommands.GetType(command);
        if ((command[0] & CommandCodec.IgnoreUnknown) != 0 && !CommandCheck.IsKnown(type)) return;
        if (type == CommandType.AclLegacy && _edit.Rules.SkipsLegacyAcls) return;
        if (_check.FindProblem(type, command[1..]) is { } problem) throw Reject(entry, problem);
        int virtualIps = _edit.Rows(VirtualIpPool.Assigned).Count;
        _edit.CommandIndex = entry.Index;
        try
        {
            // A rejected command, such as a failed CAS, has changed nothing in Consul either.
            _ = RaftCommands.Apply(_edit, entry.Index, command);
        }
        catch (FatalApplyException)
        {
            throw Reject(entry, "lacks a required field");
        }

        HasChangedVirtualIps |= virtualIps != _edit.Rows(VirtualIpPool.Assigned).Count;
        _edit.NextBatch();
    }

    /// <summary>Captures the state, without the chunks of unfinished commands, which Consul never acknowledged.</summary>
    public StateCapture Capture()
    {
        (StateTables tables, SavedWriteResults results) = SavedWriteResults.Extract(_edit.Freeze());
        return new StateCapture(tables, results, chunks: []);
    }

    private static InvalidDataException Reject(LogEntry entry, string problem) => new($"entry {entry.Index} of the log {problem}");
}
