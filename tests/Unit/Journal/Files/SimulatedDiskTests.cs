namespace ActorBroker.Tests.Unit.Journal.Files;

/// <summary>The disk of the simulation and the crash-point tests must lose only what a real one could lose.</summary>
public sealed class SimulatedDiskTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_directory_that_reuses_a_name_keeps_its_flushed_files(bool isRenamed)
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        var folder = Path.Combine("data", "copy");
        disk.CreateDirectory(folder);
        disk.WriteAll(Path.Combine(folder, "old"), [1]);
        disk.Sync();

        if (isRenamed) disk.RenameDirectory(folder, Path.Combine("data", "other"));
        else disk.DeleteDirectory(folder);
        disk.CreateDirectory(folder);
        disk.WriteAll(Path.Combine(folder, "new"), [2]);
        disk.FlushDirectory("data");
        disk.CutPower();

        Assert.Equal(["new"], disk.List(folder).Select(entry => entry.Name));
    }
}
