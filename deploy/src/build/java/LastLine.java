// SPDX-License-Identifier: Apache-2.0
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;

/**
 * An Ant task of deploy/pom.xml that prints a line when Maven's JVM exits. A plugin has no other
 * way to print after Maven's summary.
 */
public final class LastLine {
  private String text = "";

  public void setText(String text) {
    this.text = text;
  }

  public void execute() {
    // Maven and Ant replace System.err with streams that end with the build.
    PrintStream err = new PrintStream(new FileOutputStream(FileDescriptor.err), true);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> err.println(text)));
  }
}
