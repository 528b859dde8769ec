SELECT status, count(DISTINCT email) AS people
FROM members JOIN customers USING (email) JOIN users USING (email)
GROUP BY 1 ORDER BY 1;
