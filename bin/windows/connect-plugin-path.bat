@rem npm run launchers writes this file.
@"%~dp0..\..\packaging\launch.bat" connect-plugin-path %*
