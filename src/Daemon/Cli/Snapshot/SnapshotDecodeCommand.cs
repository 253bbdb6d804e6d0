using System.Buffers;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary><c>consul snapshot decode</c>: prints every record of a snapshot as a line of JSON.</summary>
internal sealed class SnapshotDecodeCommand : FlagCommand
{
    private const int FlushBytes = 64 * 1024;

    public override string Name => "snapshot decode";

    public override string Synopsis => "Prints the records of a snapshot file as JSON";

    protected override string Usage => """
        Usage: consul-fast snapshot decode [options] FILE

          Prints the snapshot's header and each of its records as one line of JSON with
          the fields Type and Data. Records are shown as they are stored, including the
          fields that a restore drops. No agent is contacted.

          The output contains token secrets and private keys. Peering secrets are hidden.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing FILE argument");
        if (arguments.Length > 1) return context.Fail($"Too many arguments (expected 1, got {arguments.Length})");
        ReadSnapshot? snapshot = null;
        try
        {
            snapshot = await SavedState.OpenAsync(arguments[0], PlatformFiles.GetTemporaryDirectory(arguments[0]), context.Cancellation);
            Print(snapshot, context);
            return ExitCode.Success;
        }
        catch (Exception damage) when (damage is InvalidDataException or SnapshotFileException)
        {
            return context.Fail($"Error reading snapshot: {damage.Message}");
        }
        catch (Exception broken) when (snapshot is null && GoErrors.IsFileError(broken))
        {
            return context.Fail($"Error opening snapshot file: {GoErrors.File("open", arguments[0], broken)}");
        }
        finally
        {
            snapshot?.Dispose();
        }
    }

    private static void Print(ReadSnapshot snapshot, CommandContext context)
    {
        var lines = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(lines, new JsonWriterOptions { Encoder = GoJsonEncoder.Instance });
        var records = new RecordStream(snapshot.State);
        records.ReadObject();
        BeginLine(json);
        WriteHeader(json, snapshot.Meta);
        EndLine(json, "SnapshotHeader", lines);
        while (records.TryReadByte(out byte type))
        {
            BeginLine(json);
            RawRecordJson.Write(json, (CommandType)type, records.ReadObject());
            EndLine(json, GetName((CommandType)type), lines);
            if (lines.WrittenCount < FlushBytes) continue;
            context.Cancellation.ThrowIfCancellationRequested();
            context.WriteJson(lines.WrittenSpan);
            lines.ResetWrittenCount();
        }

        context.WriteJson(lines.WrittenSpan);
    }

    private static void BeginLine(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WritePropertyName("Data");
    }

    private static void EndLine(Utf8JsonWriter json, string type, ArrayBufferWriter<byte> lines)
    {
        json.WriteString("Type", type);
        json.WriteEndObject();
        json.Flush();
        json.Reset();
        lines.Write("\n"u8);
    }

    private static void WriteHeader(Utf8JsonWriter json, SnapshotMeta meta)
    {
        using var header = JsonDocument.Parse(SnapshotArchive.EncodeMeta(meta));
        header.RootElement.WriteTo(json);
    }

    /// <summary>Also names the records that a restore skips.</summary>
    private static string GetName(CommandType type) => (int)type switch
    {
        42 => "Resource",
        45 => "FeatureGate",
        _ => SnapshotStatistics.GetName(type),
    };
}
